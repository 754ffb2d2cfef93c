using System.Globalization;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The result of comparing the blocks of a content with those of an ancestor. Like a size, it is local to a peer.</summary>
/// <param name="Ancestor">The ancestor.</param>
/// <param name="AddedBytes">The bytes of the blocks that the ancestor lacks.</param>
/// <param name="IsFinal">False while the content is being fetched, so that only its stored blocks were counted.</param>
public readonly record struct Comparison(Cid Ancestor, long AddedBytes, bool IsFinal)
{
    internal static Comparison? Parse(string text) =>
        text.Split(' ') is [var name, var size, var state] && Cid.TryParse(name, out var cid, out _)
        && long.TryParse(size, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes)
            ? new(cid, bytes, state == "1")
            : null;

    internal string Format() => FormattableString.Invariant($"{Ancestor} {AddedBytes} {(IsFinal ? 1 : 0)}");
}
