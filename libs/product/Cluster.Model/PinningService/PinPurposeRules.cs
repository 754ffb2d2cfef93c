// No switch here has a default, so a new purpose does not compile until every rule handles it. Unnamed values cannot occur.
#pragma warning disable CS8524

namespace Cluster.Model.PinningService;

/// <summary>The rules that depend on the purpose of a pin. No I/O.</summary>
public static class PinPurposeRules
{
    /// <summary>Returns the purpose of a pin, which its metadata states in a form that older peers keep.</summary>
    public static PinPurpose GetPurpose(this Pin pin) =>
        UploadPiece.IsPiece(pin.Options.Metadata) ? PinPurpose.UploadPiece : PinPurpose.Content;

    /// <summary>Returns whether such pins appear in lists, statuses, events and backups.</summary>
    public static bool IsListed(this PinPurpose purpose) => purpose switch
    {
        PinPurpose.Content => true,
        PinPurpose.UploadPiece => false,
    };

    /// <summary>Returns whether the copies and errors of such pins count for the health of the cluster.</summary>
    public static bool IsCounted(this PinPurpose purpose) => purpose switch
    {
        PinPurpose.Content => true,
        PinPurpose.UploadPiece => false,
    };

    /// <summary>Returns whether such pins get a grace and an entry in the history when they are removed.</summary>
    public static bool IsRestorable(this PinPurpose purpose) => purpose switch
    {
        PinPurpose.Content => true,
        PinPurpose.UploadPiece => false,
    };
}
