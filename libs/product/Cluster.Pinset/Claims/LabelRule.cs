using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Pinset.Claims;

/// <summary>
/// The rule that a pin which only requests keep has the name, the metadata and the author of one of them. These <i>labels</i> would
/// otherwise outlast the request that brought them, and with it the person. No I/O.
/// </summary>
public static class LabelRule
{
    /// <summary>Returns whether a pin takes its labels from requests.</summary>
    public static bool AppliesTo(Pin pin) =>
        pin.Type == PinType.Data && ClaimRule.GetOwn(pin) is null && !UploadPiece.IsPiece(pin.Options.Metadata);

    /// <summary>Returns the pin with the labels of its first request; null if its own labels can stay.</summary>
    /// <param name="pin">The pin.</param>
    /// <param name="requests">Its requests, the oldest first. They are read only up to the one that has the pin's labels.</param>
    public static Pin? Relabel(Pin pin, IEnumerable<PinningRequest> requests)
    {
        if (!AppliesTo(pin))
            return null;
        var metadata = pin.Options.Metadata ?? Metadata.Empty;
        var labels = SelectLabels(metadata);
        PinningRequest? first = null;
        foreach (var request in requests)
        {
            if (request.KeepsContent() && request.Name == pin.Options.Name && (request.Owner.Length == 0 || request.Owner == pin.Author)
                && SelectLabels(UploadPiece.RemoveFalseMark(request)).Equals(labels))
            {
                return null;
            }

            if (first is null || GetRank(request) > GetRank(first))
                first = request;
        }

        if (first is null)
            return null;

        // The mark of a piece would hide the pin. A placement rule belongs to the content, whoever keeps it.
        var (name, given) = first.KeepsContent() ? (first.Name, SelectLabels(UploadPiece.RemoveFalseMark(first))) : ("", Metadata.Empty);
        var marked = RequestedContent.MarkRelabeled(given.Concat(metadata.Where(PlacementKeys.IsRuleEntry)), pin);
        return pin with { Author = first.Owner, Basis = null, Options = pin.Options with { Name = name, Metadata = marked } };
    }

    private static int GetRank(PinningRequest request) => !request.IsHidden ? 2 : request.KeepsContent() ? 1 : 0;

    private static Metadata SelectLabels(Metadata metadata) =>
        Metadata.From(MarkCodec.Omit(metadata).Where(static entry => !PlacementKeys.IsRuleEntry(entry)));
}
