namespace Cluster.Web.Rules;

/// <summary>The paths to which a rule applies. It may have placeholders, one asterisk and, in the style <c>web</c>, a host.</summary>
internal sealed class PathPattern
{
    /// <summary>The placeholder for the text that the asterisk matched.</summary>
    public const string Splat = "splat";

    private readonly Segment[] _before;
    private readonly Segment? _star;
    private readonly Segment[] _after;
    private readonly SiteStyle _style;

    private PathPattern(string? host, Segment[] segments, SiteStyle style)
    {
        var star = Array.FindIndex(segments, static segment => segment.IsStar);
        (_before, _star, _after) = star < 0 ? (segments, null, []) : (segments[..star], segments[star], segments[(star + 1)..]);
        _style = style;
        Host = host;
        Placeholders = [.. segments.Select(static segment => segment.Name).OfType<string>()];
        Example = string.Concat(segments.Select(static segment => $"/{segment.Prefix}{(segment.Name is null ? "" : "x")}{segment.Suffix}"));
    }

    /// <summary>The only host to which the rule applies, or null if it applies to all hosts of the site.</summary>
    public string? Host { get; }

    public IReadOnlyList<string> Placeholders { get; }

    /// <summary>A decoded path that matches, without a final slash. Without placeholders it is the only one.</summary>
    public string Example { get; }

    /// <summary>Returns null, and says what is wrong, if the text is no usable pattern.</summary>
    public static PathPattern? Parse(string text, SiteStyle style, out string problem)
    {
        string? host = null;
        var path = text;
        if (style == SiteStyle.Web && UrlText.IsHttpUrl(text))
        {
            (var origin, path) = UrlText.SplitOrigin(text);
            host = UrlText.FindHost(origin);
            if (host is null)
            {
                problem = $"{Finding.Quote(origin)} is not a valid host. Write it in ASCII and without placeholders";
                return null;
            }
        }

        // Netlify accepts a path without its first slash, and "* /index.html 200" is common.
        if (style == SiteStyle.Web && !path.StartsWith('/'))
            path = "/" + path;
        problem = FindProblem(path, style) is { } found ? $"the path {Finding.Quote(text)} {found}" : "";
        if (problem.Length > 0)
            return null;
        return new PathPattern(host, [.. TrimSlash(path).ToString().Split('/').Skip(1).Select(part => Segment.Parse(part, style))], style);
    }

    public static ReadOnlySpan<char> TrimSlash(ReadOnlySpan<char> path) => path is [.., '/'] ? path[..^1] : path;

    /// <summary>Compares a request with the pattern, and puts the values of the placeholders into <paramref name="values"/>.</summary>
    public bool Matches(string host, string path, Dictionary<string, string>? values = null)
    {
        if (Host is not null && !Host.Equals(host, StringComparison.OrdinalIgnoreCase))
            return false;
        var rest = TrimSlash(path);
        foreach (var segment in _before)
        {
            if (rest.IsEmpty)
                return false;
            var end = rest[1..].IndexOf('/') is >= 0 and var slash ? slash + 1 : rest.Length;
            if (!segment.Matches(rest[1..end], values))
                return false;
            rest = rest[end..];
        }

        if (_star is null)
            return rest.IsEmpty;
        for (var i = _after.Length - 1; i >= 0; i--)
        {
            var slash = rest.LastIndexOf('/');
            if (slash < 0 || !_after[i].Matches(rest[(slash + 1)..], values))
                return false;
            rest = rest[..slash];
        }

        // For Netlify, /blog/* also matches /blog, and the splat keeps a final slash. Kubo does neither.
        var takesTheEnd = _style == SiteStyle.Web && _after.Length == 0 && _star.Suffix.Length == 0;
        if (rest.IsEmpty)
            return takesTheEnd && _star.Matches([], values);
        return _star.Matches(takesTheEnd && path.EndsWith('/') ? path.AsSpan(path.Length - rest.Length) : rest[1..], values);
    }

    private static string? FindProblem(string path, SiteStyle style)
    {
        var stars = path.AsSpan().Count('*');
        if (!path.StartsWith('/'))
            return "must begin with a slash";
        if (stars > 1)
            return "may have only one asterisk";
        if (stars == 1 && style == SiteStyle.Ipfs && !path.EndsWith('*'))
            return "may have an asterisk only at its end, unless the site has the style web";
        return path.AsSpan().Count("/:") > RuleLimits.MaxPlaceholders ? $"has more than {RuleLimits.MaxPlaceholders} placeholders" : null;
    }

    /// <summary>A literal text in <paramref name="Prefix"/>, or a placeholder between two literal texts.</summary>
    private sealed record Segment(string Prefix, string? Name = null, string Suffix = "", bool IsStar = false)
    {
        public static Segment Parse(string text, SiteStyle style)
        {
            if (style == SiteStyle.Ipfs)
                return text == "*" ? new("", Splat, IsStar: true) : text is [':', _, ..] ? new("", text[1..]) : new(text);
            if (UrlText.Cut(text, '*') is (var before, { } after))
                return new(Uri.UnescapeDataString(before), Splat, Uri.UnescapeDataString(after), IsStar: true);
            if (text is not [':', not '.', ..])
                return new(Uri.UnescapeDataString(text));
            var (name, extension) = UrlText.Cut(text[1..], '.');
            return new("", name, extension is null ? "" : "." + Uri.UnescapeDataString(extension));
        }

        public bool Matches(ReadOnlySpan<char> text, Dictionary<string, string>? values)
        {
            if (Name is null)
                return text.SequenceEqual(Prefix);
            var length = text.Length - Prefix.Length - Suffix.Length;
            if (length < (IsStar ? 0 : 1) || !text.StartsWith(Prefix) || !text.EndsWith(Suffix))
                return false;
            values?[Name] = text.Slice(Prefix.Length, length).ToString();
            return true;
        }
    }
}
