using Ipld;

namespace Cluster.Consensus.Search;

/// <summary>Matches the text of a search field in the lists that have no index, by the same rules as a search of the pinset.</summary>
internal static class NameFilter
{
    /// <summary>Returns a test for a part of a name, or for its beginning if the text ends in <c>*</c>.</summary>
    public static Func<string, bool> Create(string text)
    {
        var key = SimilarNames.GetSearchKey(text.Trim());
        return key is [.. var start, '*']
            ? name => SimilarNames.GetSearchKey(name).StartsWith(start, StringComparison.Ordinal)
            : name => SimilarNames.GetSearchKey(name).Contains(key, StringComparison.Ordinal);
    }

    /// <summary>Returns a test for the text of a CID, which passes if the search names either of its versions or their start.</summary>
    public static Func<string, bool> CreateForCids(string text)
    {
        if (ParseCid(text) is { IsDefined: true } whole)
            return new HashSet<string> { $"{whole}", whole.TryGetOtherVersion(out var other) ? $"{other}" : $"{whole}" }.Contains;
        var start = PartialCid.Parse(text.Trim());
        return cid => start is not null && Cid.TryParse(cid, out var parsed, out _) && start.Matches(parsed);
    }

    /// <summary>Returns the CID that a text is or links to, because people paste links into a search field. It may be undefined.</summary>
    public static Cid ParseCid(string text)
    {
        var parts = text.Trim().TrimEnd('/').Split('/');
        return parts is [_] or [.., "ipfs", _] or ["ipfs:", "", _] && Cid.TryParse(parts[^1], out var cid, out _) ? cid : default;
    }
}
