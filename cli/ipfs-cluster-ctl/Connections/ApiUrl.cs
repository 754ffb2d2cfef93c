namespace Cluster.Ctl.Connections;

/// <summary>Parses the URL of a peer's API, as <c>--host</c> and <c>login</c> take it.</summary>
internal static class ApiUrl
{
    private const string Operation = "parsing the URL of the peer";

    /// <summary>Returns whether a text is meant as a URL and not as a multiaddress.</summary>
    public static bool IsUrl(string text) => !text.StartsWith('/') && text.Contains("://", StringComparison.Ordinal);

    /// <summary>Accepts a URL with or without a path. The console's address passes too, because people copy it from a browser.</summary>
    /// <exception cref="CommandException">The URL is invalid. The message does not quote it, because of a password.</exception>
    public static Uri Parse(string text)
    {
        if (!Uri.TryCreate(text.Trim(), UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            throw new CommandException(Operation, "write it as https://cluster.example.net or http://127.0.0.1:9094");
        if (url.UserInfo.Length > 0)
            throw new CommandException(Operation, "it cannot contain a user or a password. Give those with --basic-auth or --key.");
        return url;
    }

    /// <summary>Returns the path below which the API lies, without a final slash.</summary>
    public static string GetBasePath(Uri url) =>
        string.Join('/', url.AbsolutePath.Split('/').TakeWhile(static name => name != "console")).TrimEnd('/');

    /// <summary>Returns the one spelling of a URL.</summary>
    public static string Format(Uri url) => url.GetLeftPart(UriPartial.Authority) + GetBasePath(url);

    public static bool AreSame(string first, string second) => !first.Contains(',') && Format(Parse(first)) == Format(Parse(second));

    /// <summary>Returns the URL that <c>HOST:PORT</c> or a domain probably means; null for other text.</summary>
    public static string? Guess(string text) =>
        text.AsSpan().ContainsAny('/', '@') || !Uri.TryCreate("http://" + text, UriKind.Absolute, out var url) ? null
        : url.Port is not (80 or 443) ? Format(url)
        : url.HostNameType != UriHostNameType.Dns || url.IsLoopback ? $"http://{url.Host}:9094"
        : url.Host.Contains('.') ? $"https://{url.Host}"
        : null;
}
