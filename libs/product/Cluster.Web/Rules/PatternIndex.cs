namespace Cluster.Web.Rules;

/// <summary>Finds the rules that match a request. Plain paths are looked up, so thousands of them cost a request nothing.</summary>
internal sealed class PatternIndex<TRule>(SiteStyle style)
{
    private readonly Dictionary<string, List<Entry>> _byPath = new(StringComparer.Ordinal);
    private readonly List<Entry> _withPlaceholders = [];
    private int _count;

    /// <summary>Adds a rule after the earlier ones. If it would exceed a limit, it is not added, and the problem is returned.</summary>
    public string? Add(PathPattern pattern, TRule rule)
    {
        if (style == SiteStyle.Web && _count == RuleLimits.MaxRules)
            return $"the file has more than {RuleLimits.MaxRules} rules. Remove some, or combine them with an asterisk";
        if (style == SiteStyle.Web && pattern.Placeholders.Count > 0 && _withPlaceholders.Count == RuleLimits.MaxPatternRules)
            return $"the file has more than {RuleLimits.MaxPatternRules} rules with a placeholder or an asterisk. Remove some";

        var entry = new Entry(_count++, pattern, rule);
        if (pattern.Placeholders.Count > 0)
            _withPlaceholders.Add(entry);
        else if (!_byPath.TryAdd(pattern.Example, [entry]))
            _byPath[pattern.Example].Add(entry);
        return null;
    }

    /// <summary>Returns the matching rules in the order of the file.</summary>
    public IReadOnlyList<TRule> Find(string host, string path)
    {
        List<Entry>? found = null;
        if (_byPath.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(PathPattern.TrimSlash(path), out var plain))
            Collect(plain);
        Collect(_withPlaceholders);
        if (found is null)
            return [];
        found.Sort(static (left, right) => left.Position.CompareTo(right.Position));
        return found.ConvertAll(static entry => entry.Rule);

        void Collect(List<Entry> entries)
        {
            foreach (var entry in entries)
            {
                if (entry.Pattern.Matches(host, path))
                    (found ??= []).Add(entry);
            }
        }
    }

    private sealed record Entry(int Position, PathPattern Pattern, TRule Rule);
}
