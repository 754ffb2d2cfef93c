using Cluster.Contracts.V1;
using Google.Protobuf;

namespace Cluster.Consensus.Deltas;

/// <summary>
/// Finds the pieces that make up the beginning of a file. Each piece names the one that it continues, so two requests that write at the
/// same time make two branches, and their bytes never mix. No I/O.
/// </summary>
internal static class SpanChain
{
    /// <summary>Returns the unbroken chain that reaches furthest into the file. Of two equal ones, the later in the list wins.</summary>
    public static List<FileSpan> FindLongest(IReadOnlyList<FileSpan> spans)
    {
        var reached = Connect(spans);
        return Trace(reached, spans.Reverse().Where(span => reached.ContainsKey(span.Piece)).MaxBy(static span => span.End)?.Piece);
    }

    /// <summary>Returns the chain that ends with a piece; empty if that or an earlier one is missing.</summary>
    public static List<FileSpan> FindEndingWith(IReadOnlyList<FileSpan> spans, ByteString piece) => Trace(Connect(spans), piece);

    /// <summary>Returns whether a span may follow another, or with null begin the file.</summary>
    public static bool Continues(FileSpan span, FileSpan? previous) =>
        previous is null ? span is { Previous.IsEmpty: true, Start: 0 } : span.Start > previous.Start && span.Start <= previous.End;

    private static Dictionary<ByteString, FileSpan> Connect(IReadOnlyList<FileSpan> spans)
    {
        var reached = new Dictionary<ByteString, FileSpan>();
        foreach (var span in spans.OrderBy(static span => span.Start))
        {
            if (Continues(span, reached.GetValueOrDefault(span.Previous)))
                reached.TryAdd(span.Piece, span);
        }

        return reached;
    }

    private static List<FileSpan> Trace(Dictionary<ByteString, FileSpan> reached, ByteString? last)
    {
        List<FileSpan> chain = [];
        for (; last is { IsEmpty: false } && reached.TryGetValue(last, out var span); last = span.Previous)
            chain.Add(span);
        chain.Reverse();
        return chain;
    }
}
