using System.Text.RegularExpressions;

namespace Cluster.Gateway.Http;

/// <summary>Credentials in the query or the path of a request, which no log may have.</summary>
internal static partial class QuerySecrets
{
    // Of "ipfs --api-auth", which sends its options in the query, too.
    private const string Name = "api-auth=";

    // Of the links with which browsers read content.
    private const string LinkName = "secret=";

    // Of signed links. Their tokens are far longer than the names of the pages that a site may have under this path.
    private const string LinksPath = "/link/";

    /// <summary>Returns a request target without the values of its credentials.</summary>
    public static string Remove(string target) =>
        target.Contains(Name, StringComparison.Ordinal) || target.Contains(LinkName, StringComparison.Ordinal)
        || target.Contains(LinksPath, StringComparison.Ordinal)
            ? Values().Replace(target, "***")
            : target;

    [GeneratedRegex($"(?<=[?&](?:{Name}|{LinkName}))[^&]*|(?<={LinksPath}/?)[^/?]{{100,}}")]
    private static partial Regex Values();
}
