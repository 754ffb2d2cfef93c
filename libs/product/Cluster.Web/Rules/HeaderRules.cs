using System.Buffers;
using System.Collections.Frozen;
using Cluster.Model;

namespace Cluster.Web.Rules;

/// <summary>A header that a site sets, or removes if <paramref name="Value"/> is null. The value is printable ASCII.</summary>
public readonly record struct HeaderChange(string Name, string? Value);

/// <summary>The parsed file <c>_headers</c> of the style <c>web</c>. An instance does not change, so requests can share it.</summary>
public sealed class HeaderRules
{
    public const string FileName = "_headers";

    private const string CacheControl = "Cache-Control";

    private static readonly SearchValues<char> NameCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789!#$%&'*+-.^_`|~");

    // These describe the body or the connection, which only the gateway knows, or they reach other sites or a proxy in front of us.
    private static readonly FrozenSet<string> Unsupported = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "Content-Length", "Transfer-Encoding", "Trailer", "TE", "Accept-Ranges", "Content-Range", "Connection",
        "Keep-Alive", "Proxy-Connection", "Upgrade", "Alt-Svc", "ETag", "Location", "Set-Cookie", "Basic-Auth", "X-Sendfile");

    private readonly PatternIndex<List<HeaderChange>> _index = new(SiteStyle.Web);
    private readonly List<(int Line, PathPattern Pattern)> _patterns = [];

    private HeaderRules()
    {
    }

    /// <summary>The rules of a site that has no such file.</summary>
    public static HeaderRules None { get; } = new();

    /// <summary>The faults of the file. Lines with errors are skipped.</summary>
    public FindingList Findings { get; } = new();

    internal IReadOnlyList<(int Line, PathPattern Pattern)> Patterns => _patterns;

    /// <summary>Reads any bytes without throwing. What it cannot use becomes a finding.</summary>
    public static HeaderRules Parse(ReadOnlySpan<byte> content)
    {
        var rules = new HeaderRules();
        List<HeaderChange>? block = null;
        foreach (var (line, text) in RuleText.ReadLines(content, SiteStyle.Web, FileName, rules.Findings))
        {
            string? problem;
            if (text[0] is '/' or '*' || UrlText.IsHttpUrl(text))
                problem = rules.AddBlock(line, text, block = []);
            else if (TextFileDecoder.IsGarbled(text))
                problem = RuleText.NotUtf8;
            else
                problem = block is null ? "a header needs a line with a path above it, such as /*" : AddHeader(block, text);
            if (problem is not null)
                rules.Findings.AddError(FileName, line, problem);
        }

        return rules;
    }

    /// <summary>Returns the changes to the headers of an answer, with each name at most once.</summary>
    /// <param name="host">The host of the request, without a port.</param>
    /// <param name="path">The decoded path that the reader asked for, with its leading slash.</param>
    /// <param name="sentPath">
    /// The path of the page that a rewrite or an error sends instead, if any. <c>Cache-Control</c> comes from it, because otherwise the
    /// fallback page for a missing asset would be cached as long as an asset. So does <c>Content-Encoding</c>, which
    /// describes the stored bytes.
    /// </param>
    public IReadOnlyList<HeaderChange> Match(string host, string path, string? sentPath = null)
    {
        var changes = Combine(host, path);
        return sentPath is null ? changes : [.. changes.Where(static c => !IsOfFile(c)), .. Combine(host, sentPath).Where(IsOfFile)];
    }

    /// <summary>Returns whether a change is about <c>Content-Encoding</c>. The gateway does not compress such a file itself.</summary>
    public static bool IsEncoding(HeaderChange change) => change.Name.Equals("Content-Encoding", StringComparison.OrdinalIgnoreCase);

    private static bool IsOfFile(HeaderChange change) =>
        IsEncoding(change) || change.Name.Equals(CacheControl, StringComparison.OrdinalIgnoreCase);

    private static string? AddHeader(List<HeaderChange> block, string text)
    {
        var isRemoval = text.StartsWith('!');
        var (name, value) = isRemoval ? (text[1..], null) : UrlText.Cut(text, ':');
        (name, value) = (name.Trim(), value?.Trim().Replace('\t', ' '));
        if (name.Length == 0 || name.AsSpan().ContainsAnyExcept(NameCharacters) || (value is null && !isRemoval))
            return "this is neither a path nor a header. Write a path as /PATH, and a header as Name: value";
        if (Unsupported.Contains(name) || name.StartsWith("X-Accel-", StringComparison.OrdinalIgnoreCase))
            return $"the header {Finding.Quote(name)} is not supported";
        if (value.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            return $"the value of {Finding.Quote(name)} may have only printable ASCII characters";

        // As on Netlify, the values of a name that is repeated under one path are joined.
        var earlier = block.FindIndex(change => change.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        if (earlier >= 0 && value is not null && block[earlier].Value is { } first)
            value = $"{first}, {value}";
        if (name.Length + (value?.Length ?? 0) > RuleLimits.MaxHeaderLength)
            return $"the header {Finding.Quote(name)} is longer than {RuleLimits.MaxHeaderLength} characters";
        if (earlier >= 0)
            block[earlier] = new HeaderChange(name, value);
        else if (block.Count < RuleLimits.MaxHeadersOfPath)
            block.Add(new HeaderChange(name, value));
        else
            return $"the path has more than {RuleLimits.MaxHeadersOfPath} headers";
        return null;
    }

    private string? AddBlock(int line, string text, List<HeaderChange> block)
    {
        if (TextFileDecoder.IsGarbled(text))
            return RuleText.NotUtf8;
        var words = text.Split((char[]?)null, 2, StringSplitOptions.TrimEntries);
        if (words is [_, [not '#', ..]])
            return "a path must stand alone on its line, with %20 for a space. Put its headers on the lines below it";
        if (PathPattern.Parse(words[0], SiteStyle.Web, out var problem) is not { } pattern)
            return problem;
        if (_index.Add(pattern, block) is { } exceeded)
            return exceeded;
        _patterns.Add((line, pattern));
        return null;
    }

    private IReadOnlyList<HeaderChange> Combine(string host, string path)
    {
        var blocks = _index.Find(host, path);
        if (blocks.Count <= 1)
            return blocks.Count == 0 ? Array.Empty<HeaderChange>() : blocks[0];
        var changes = new OrderedDictionary<string, HeaderChange>(StringComparer.OrdinalIgnoreCase);
        foreach (var change in blocks.SelectMany(static block => block))
            changes[change.Name] = change;
        return [.. changes.Values];
    }
}
