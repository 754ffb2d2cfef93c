using Cluster.Contracts;
using Cluster.Contracts.V1;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Every request of a resumable upload ends a piece, and a sender has only so many. This rule decides when a request writes the small
/// pieces before it again, as the beginning of its own first piece. No I/O.
/// </summary>
internal static class PieceMergeRule
{
    private const int MaxSmallPieces = 16;

    /// <summary>Returns the number of pieces at the end of the chain that the request replaces.</summary>
    /// <param name="spans">The chain.</param>
    /// <param name="fileBytes">The length of the file.</param>
    /// <param name="incomingBytes">The announced length of the request; 0 if it is unknown.</param>
    public static int CountReplaced(IReadOnlyList<FileSpan> spans, long fileBytes, long incomingBytes)
    {
        var enough = Math.Clamp(fileBytes / 256, 4 << 20, DeltaFormat.GetPieceBytes(fileBytes) / 2);
        var small = spans.Reverse()
            .TakeWhile(span => span.End - span.Start < enough && span.Leaves < DeltaFormat.MaxPieceLeaves / 2).Count();
        if (small == 0 || spans[^1].End + incomingBytes >= fileBytes)
            return 0;
        if (spans[^1].End - spans[^small].Start + incomingBytes >= enough)
            return small;
        if (small < MaxSmallPieces)
            return 0;

        // A piece waits until as much has followed it, so that a byte is written again only a logarithmic number of times.
        while (small > 1 && spans[^small].End - spans[^small].Start > spans[^1].End - spans[^small].End)
            small--;
        return small;
    }
}
