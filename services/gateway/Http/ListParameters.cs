using Cluster.Model;
using Ipld;

namespace Cluster.Gateway.Http;

/// <summary>
/// Checks the query of a list. v1.1.6 skips what it does not understand and lists everything, which a client that deletes the listed pins
/// cannot tell from a match.
/// </summary>
internal static class ListParameters
{
    // Older JavaScript clients add the first to every request, and jQuery adds the second to avoid caches.
    private static readonly string[] Harmless = ["stream-channels", "_"];

    /// <summary>Returns the error for a query that is malformed, has an unknown parameter or has two values for one; or null.</summary>
    public static string? FindError(GoQuery query, string[] known)
    {
        if (query.Error is { } malformed)
            return $"could not read the query: {malformed}";
        foreach (var (name, value) in query.Pairs)
        {
            if (!known.Contains(name) && !Harmless.Contains(name))
                return $"unknown query parameter {GoQuote.Quote(name)}: this list takes {string.Join(", ", known)}";
            if (query.Get(name) != value)
                return $"the query parameter {GoQuote.Quote(name)} takes one value, and was given two";
        }

        return null;
    }
}
