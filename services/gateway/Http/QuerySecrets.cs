using System.Text.RegularExpressions;

namespace Cluster.Gateway.Http;

/// <summary>Credentials in the query of a request, which no log may have.</summary>
internal static partial class QuerySecrets
{
    // Of "ipfs --api-auth", which sends its options in the query, too.
    private const string Name = "api-auth=";

    // Of the links with which browsers read content.
    private const string LinkName = "secret=";

    /// <summary>Returns a request target without the values of its credentials.</summary>
    public static string Remove(string target) =>
        target.Contains(Name, StringComparison.Ordinal) || target.Contains(LinkName, StringComparison.Ordinal)
            ? Values().Replace(target, "***")
            : target;

    [GeneratedRegex($"(?<=[?&](?:{Name}|{LinkName}))[^&]*")]
    private static partial Regex Values();
}
