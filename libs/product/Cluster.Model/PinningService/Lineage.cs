using System.Globalization;
using Ipld;

namespace Cluster.Model.PinningService;

/// <summary>Earlier content, and an upper bound of the bytes that some later content has beyond it.</summary>
/// <param name="Cid">The earlier content.</param>
/// <param name="AddedBytes">The bound.</param>
public readonly record struct Ancestor(Cid Cid, long AddedBytes)
{
    /// <summary>A bound that no content reaches.</summary>
    public const long UnknownBytes = 1L << 50;

    /// <summary>Returns an ancestor of which it is not known yet how much the later content shares with it.</summary>
    public static Ancestor Unmeasured(Cid cid) => new(cid, UnknownBytes);

    /// <summary>Returns the bound for a still later content, which adds some bytes to the one that has this bound.</summary>
    public Ancestor Add(long bytes) => this with { AddedBytes = Math.Min(AddedBytes + bytes, UnknownBytes) };
}

/// <summary>The earlier contents of the same owner with which a content shares blocks, and therefore its charge.</summary>
/// <param name="Generation">A number above that of each ancestor. Content without a lineage has the generation 0.</param>
/// <param name="Ancestors">The nearest first.</param>
public sealed record Lineage(long Generation, IReadOnlyList<Ancestor> Ancestors)
{
    /// <summary>The most ancestors that are recorded.</summary>
    public const int MaxAncestors = 16;

    // Sums of these numbers must not overflow.
    private const long MaxNumber = 1L << 56;

    /// <summary>Parses the result of <see cref="ToString"/>. Returns null for any other text, so that content is charged whole.</summary>
    public static Lineage? Parse(string? text)
    {
        if (text?.Split(' ', MaxAncestors + 1) is not [var first, .. { Length: > 0 } rest] || ParseNumber(first) is not { } generation)
            return null;
        var ancestors = new List<Ancestor>();
        foreach (var entry in rest)
        {
            if (entry.Split(':') is not [var name, var size] || !Cid.TryParse(name, out var cid, out _))
                return null;
            if (ParseNumber(size) is not { } bytes)
                return null;
            ancestors.Add(new(cid, bytes));
        }

        return new(generation, ancestors);
    }

    /// <inheritdoc/>
    public bool Equals(Lineage? other) => Generation == other?.Generation && Ancestors.SequenceEqual(other.Ancestors);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Generation, Ancestors.Count);

    /// <summary>Returns the stored form: <c>GENERATION CID:BYTES CID:BYTES</c>.</summary>
    public override string ToString() => Generation.ToString(CultureInfo.InvariantCulture)
        + string.Concat(Ancestors.Select(static each => FormattableString.Invariant($" {each.Cid}:{each.AddedBytes}")));

    private static long? ParseNumber(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= MaxNumber ? number : null;
}
