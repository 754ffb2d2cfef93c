namespace Cluster.Model.PinningService;

/// <summary>The questions about a <see cref="PinPurpose"/> that release 2.2 has published. All have the same answer.</summary>
public static class PinPurposeRules
{
    /// <summary>Returns the purpose of a pin, which its metadata states in a form that older peers keep.</summary>
    public static PinPurpose GetPurpose(this Pin pin) =>
        UploadPiece.IsPiece(pin.Options.Metadata) ? PinPurpose.UploadPiece : PinPurpose.Content;

    /// <summary>Returns whether such pins appear in lists, statuses, events and backups.</summary>
    public static bool IsListed(this PinPurpose purpose) => purpose == PinPurpose.Content;

    /// <summary>Returns whether the copies and errors of such pins count for the health of the cluster.</summary>
    public static bool IsCounted(this PinPurpose purpose) => purpose == PinPurpose.Content;

    /// <summary>Returns whether such pins get a grace and an entry in the history when they are removed.</summary>
    public static bool IsRestorable(this PinPurpose purpose) => purpose == PinPurpose.Content;
}
