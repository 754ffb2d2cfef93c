using System.Text.RegularExpressions;

namespace Cluster.Gateway.Http;

/// <summary>Credentials in the query or the path of a request, which no log may have.</summary>
internal static partial class QuerySecrets
{
    // Of "ipfs --api-auth", which sends its options in the query, too.
    private const string Name = "api-auth=";

    // Of the links with which browsers read content.
    private const string LinkName = "secret=";

    // Of such a link to a folder, whose pages have the secret in their path so that relative links keep it.
    private const string PagesSecret = "(?<name>/pages/)[0-9a-f]{48}";

    // Of signed links. Their tokens are far longer than the names of the pages that a site may have under this path.
    private const string LinksPath = "/link/";

    // A mistyped link gets an error, but its token is still valid. Every token is this long, and its first field makes it begin with C.
    private const string StrayToken = @"(?<name>[/\\]|%5[Cc])C[A-Za-z0-9_-]{200,}";

    // A key may stand for its ID in a call that revokes it.
    private const string Key = $"(?<name>{Contracts.KeySecret.Prefix})[0-9a-f]{{32,}}";

    /// <summary>Returns a request target without the values of its credentials, however their names are escaped.</summary>
    public static string Remove(string target)
    {
        var plain = target.Contains('%') ? Escapes().Replace(target, Unescape) : target;
        return Values().IsMatch(plain) ? Values().Replace(plain, "${name}***") : target;
    }

    // Other characters stay escaped, because they could end a value early or forge a line of the log.
    private static string Unescape(Match escape) =>
        (char)Convert.FromHexString(escape.ValueSpan[1..])[0] is var c && (char.IsAsciiLetter(c) || c is '-' or '/' or '.' or '_')
            ? c.ToString()
            : escape.Value;

    [GeneratedRegex("%[0-9A-Fa-f]{2}")]
    private static partial Regex Escapes();

    [GeneratedRegex($"(?<name>[?&](?:{Name}|{LinkName}))[^&]*|(?<name>(?i:{LinksPath})[./]*)[^./?][^/?]{{99,}}"
        + $"|{PagesSecret}|{StrayToken}|{Key}")]
    private static partial Regex Values();
}
