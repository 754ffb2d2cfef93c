using Cluster.Model;

namespace Cluster.Web.Rules;

/// <summary>
/// The parsed file <c>_redirects</c>. The style <c>ipfs</c> follows https://specs.ipfs.tech/http-gateways/web-redirects-file/, and the
/// style <c>web</c> follows Netlify. An instance does not change, so requests can share it.
/// </summary>
public sealed class RedirectRules
{
    public const string FileName = "_redirects";

    private readonly SiteStyle _style;
    private readonly PatternIndex<RedirectRule> _index;
    private readonly List<RedirectRule> _rules = [];

    private RedirectRules(SiteStyle style)
    {
        _style = style;
        _index = new PatternIndex<RedirectRule>(style);
    }

    /// <summary>The rules of a site that has no such file.</summary>
    public static RedirectRules None { get; } = new(SiteStyle.Web);

    /// <summary>The faults of the file. Lines with errors are skipped, but the style <c>ipfs</c> must then answer 500.</summary>
    public FindingList Findings { get; } = new();

    /// <summary>Without forced rules, a request that a file answers need not be matched.</summary>
    public bool HasForcedRules { get; private set; }

    internal IReadOnlyList<RedirectRule> Rules => _rules;

    /// <summary>Reads any bytes without throwing. What it cannot use becomes a finding.</summary>
    public static RedirectRules Parse(ReadOnlySpan<byte> content, SiteStyle style)
    {
        var rules = new RedirectRules(style);
        foreach (var (line, text) in RuleText.ReadLines(content, style, FileName, rules.Findings))
            rules.Add(line, text);
        return rules;
    }

    /// <summary>Returns what the first matching rule makes of a request, or null if no rule matches.</summary>
    /// <param name="host">The host of the request, without a port.</param>
    /// <param name="path">The decoded path from the root of the site, with its leading slash.</param>
    /// <param name="query">The query as the reader wrote it, with or without its question mark.</param>
    public RuleMatch? Match(string host, string path, string query)
    {
        var rules = _index.Find(host, path);
        if (rules.Count == 0)
            return null;
        query = query.StartsWith('?') ? query[1..] : query;
        string[] written = query.Length == 0 ? [] : query.Split('&');
        var parameters = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in written.Select(UrlText.ReadParameter))
            parameters.TryAdd(name, value);

        foreach (var rule in rules)
        {
            if (FindValues(rule, host, path, parameters) is not { } values)
                continue;
            if (!rule.IsRedirect)
            {
                var page = rule.To.Host is null ? rule.To.ToPath(values, _style) : null;
                return new RuleMatch.Rewrite(rule.Line, rule.Status, rule.IsForced, page);
            }

            // The parameters that the rule names have become part of the target, so only the others are passed on.
            string[] passedOn = [.. written.Where(text => !rule.Parameters.Any(named => named.Name == UrlText.ReadParameter(text).Name))];
            var location = rule.To.ToLocation(values, passedOn);
            if (_style == SiteStyle.Ipfs || !LeadsBack(rule, location, host, path, query))
                return new RuleMatch.Redirect(rule.Line, rule.Status, rule.IsForced, location);
        }

        return null;
    }

    private static Dictionary<string, string>? FindValues(
        RedirectRule rule, string host, string path, Dictionary<string, string> parameters)
    {
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, expected) in rule.Parameters)
        {
            if (!parameters.TryGetValue(name, out var value))
                return null;
            if (RedirectRule.FindPlaceholder(expected) is { } placeholder)
                values[placeholder] = value;
            else if (value != expected)
                return null;
        }

        return rule.From.Matches(host, path, values) ? values : null;
    }

    // Patterns ignore a final slash and the scheme, so "/about /about/" and a rule from http to https also match their own targets.
    private static bool LeadsBack(RedirectRule rule, string location, string host, string path, string query)
    {
        if (rule.To.Host is { } other && !other.Equals(host, StringComparison.OrdinalIgnoreCase))
            return false;
        var local = rule.To.Host is null ? location : UrlText.SplitOrigin(location).Remainder;
        var (targetPath, targetQuery) = UrlText.Cut(UrlText.Cut(local, '#').Before, '?');
        return (targetPath.Length == 0 ? "/" : Uri.UnescapeDataString(targetPath)) == path
            && (targetQuery ?? "") == UrlText.EscapeWritten(query);
    }

    private void Add(int line, string text)
    {
        if (RedirectLine.Parse(line, text, _style, out var problem) is not { } rule)
        {
            Findings.AddError(FileName, line, text.Contains('\0', StringComparison.Ordinal) ? RuleText.NotUtf8 : problem);
            return;
        }

        if (_index.Add(rule.From, rule) is { } exceeded)
        {
            Findings.AddError(FileName, line, exceeded);
            return;
        }

        _rules.Add(rule);
        HasForcedRules |= rule.IsForced;
        if (FindWarning(rule, text) is { } warning)
            Findings.AddWarning(FileName, line, warning);
    }

    // Kubo accepts these lines and uses the rest of the file, so they must not become errors in the style ipfs.
    private string? FindWarning(RedirectRule rule, string text)
    {
        if (rule.From.Example.Contains('?', StringComparison.Ordinal))
            return "a path is compared without its query. The style web matches parameters that are written as FROM name=:value TO";
        if (_style == SiteStyle.Web)
            return null;
        if (TextFileDecoder.IsGarbled(text))
            return RuleText.NotUtf8;
        if (rule.From.Example.EndsWith('*'))
            return "in the style ipfs an asterisk matches only after a slash";
        return rule.To.Host is null || rule.IsRedirect ? null : "proxying to another server is not supported, so this rule gives 404";
    }
}
