using Ipld;

namespace Cluster.Consensus.Search;

/// <summary>Matches names in the lists that have no index, by the same rule as a search of the pinset.</summary>
internal static class NameFilter
{
    /// <summary>Returns a test for a part of a name, or for its beginning if the text ends in <c>*</c>.</summary>
    public static Func<string, bool> Create(string text)
    {
        var folded = SimilarNames.Fold(text.Trim());
        return folded is [.. var start, '*']
            ? name => SimilarNames.Fold(name).StartsWith(start, StringComparison.Ordinal)
            : name => SimilarNames.Fold(name).Contains(folded, StringComparison.Ordinal);
    }
}
