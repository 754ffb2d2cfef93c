namespace Cluster.Web.Rules;

/// <summary>The target of a rule of <c>_redirects</c>, into which the values of the placeholders are substituted.</summary>
internal sealed class RuleTarget
{
    private readonly string _origin;
    private readonly Part[] _path;
    private readonly Part[] _query;
    private readonly Part[]? _fragment;

    private RuleTarget(string origin, string? host, string remainder, string[] names)
    {
        var (beforeFragment, fragment) = UrlText.Cut(remainder, '#');
        var (path, query) = UrlText.Cut(beforeFragment, '?');
        _origin = origin;
        _path = Split(path, names);
        _query = Split(query ?? "", names);
        _fragment = fragment is null ? null : Split(fragment, names);
        Host = host;
    }

    /// <summary>The host of a target that is a URL, or null for a path.</summary>
    public string? Host { get; }

    /// <summary>Whether the path of the target depends on the request.</summary>
    public bool HasPlaceholders => _path.Any(static part => part.IsPlaceholder);

    /// <summary>Returns null, and says what is wrong, if the text is no usable target.</summary>
    public static RuleTarget? Parse(string text, IEnumerable<string> placeholders, out string problem)
    {
        var isUrl = IsUrl(text);
        var (origin, remainder) = isUrl ? UrlText.SplitOrigin(text) : ("", text);
        var host = isUrl ? UrlText.FindHost(origin) : null;
        problem = "";
        if (!IsTarget(text))
            problem = $"the target {Finding.Quote(text)} must begin with a slash or with https://";
        else if (isUrl && host is null)
            problem = $"{Finding.Quote(origin)} is not a valid host. Write it in ASCII and without placeholders";
        if (problem.Length > 0)
            return null;

        // The longest name is tried first, so that :id does not take the beginning of :idea.
        string[] names = [.. placeholders.Append(PathPattern.Splat).OrderByDescending(static name => name.Length)];
        var target = new RuleTarget(origin, host, remainder, names);
        var uses = target._path.Concat(target._query).Concat(target._fragment ?? []).Count(static part => part.IsPlaceholder);
        if (uses <= RuleLimits.MaxPlaceholders)
            return target;
        problem = $"the target has more than {RuleLimits.MaxPlaceholders} placeholders";
        return null;
    }

    public static bool IsTarget(string text) => text.StartsWith('/') || IsUrl(text);

    /// <summary>Returns the value of the header <c>Location</c>. A parameter of the reader replaces one of the target.</summary>
    /// <param name="values">The decoded values of the placeholders.</param>
    /// <param name="passedOn">The reader's parameters, as written.</param>
    public string ToLocation(Dictionary<string, string> values, IReadOnlyList<string> passedOn)
    {
        var path = Substitute(_path, values, UrlText.EscapeWritten, UrlText.EscapePath);

        // A browser would take //example.org for another host.
        var location = Host is null ? "/" + path.TrimStart('/') : _origin + path;
        var readersNames = passedOn.Select(static parameter => UrlText.ReadParameter(parameter).Name).ToHashSet(StringComparer.Ordinal);
        var own = Substitute(_query, values, UrlText.EscapeWritten, Uri.EscapeDataString).Split('&', StringSplitOptions.RemoveEmptyEntries)
            .Where(parameter => !readersNames.Contains(UrlText.ReadParameter(parameter).Name));
        if (string.Join('&', own.Concat(passedOn.Select(UrlText.EscapeWritten))) is { Length: > 0 } query)
            location += "?" + query;
        return _fragment is null ? location : location + "#" + Substitute(_fragment, values, UrlText.EscapeWritten, UrlText.EscapePath);
    }

    /// <summary>Returns the decoded path of the target, without empty segments and dots. It is null if it leaves the root.</summary>
    public string? ToPath(Dictionary<string, string> values, SiteStyle style)
    {
        // Kubo does not decode the target of a rewrite.
        var path = Substitute(_path, values, text => style == SiteStyle.Web ? Uri.UnescapeDataString(text) : text, static value => value);
        var segments = new List<string>();
        foreach (var segment in path.Split('/').Where(static segment => segment is not ("" or ".")))
        {
            if (segment != "..")
                segments.Add(segment);
            else if (segments.Count > 0)
                segments.RemoveAt(segments.Count - 1);
            else
                return null;
        }

        return "/" + string.Join('/', segments) + (segments.Count > 0 && path.EndsWith('/') ? "/" : "");
    }

    private static bool IsUrl(string text) => UrlText.IsHttpUrl(text) || text is ['/', '/', not ('/' or ':'), ..]
        || text.StartsWith("ipfs://", StringComparison.OrdinalIgnoreCase) || text.StartsWith("ipns://", StringComparison.OrdinalIgnoreCase);

    private static Part[] Split(string text, string[] names)
    {
        var parts = new List<Part>();
        var start = 0;
        for (var at = 0; at < text.Length; at++)
        {
            var next = at + 1;
            if (text[at] != ':' || Array.Find(names, name => text.AsSpan(next).StartsWith(name)) is not { } found)
                continue;
            parts.Add(new Part(text[start..at], IsPlaceholder: false));
            parts.Add(new Part(found, IsPlaceholder: true));
            at += found.Length;
            start = at + 1;
        }

        return [.. parts, new Part(text[start..], IsPlaceholder: false)];
    }

    private static string Substitute(
        Part[] parts, Dictionary<string, string> values, Func<string, string> literal, Func<string, string> value) =>
        string.Concat(parts.Select(part => part.IsPlaceholder ? value(values.GetValueOrDefault(part.Text, "")) : literal(part.Text)));

    private readonly record struct Part(string Text, bool IsPlaceholder);
}
