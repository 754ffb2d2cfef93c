using System.Text;

namespace Cluster.Ctl.Ignoring;

/// <summary>One line in the syntax of <c>.gitignore</c>. Letter case counts on every system, so that all give the same CID.</summary>
internal sealed class IgnoreRule
{
    /// <summary>The pattern for each name of a path. Null stands for any number of names.</summary>
    private readonly List<Predicate<string>?> _names = [];
    private readonly bool _isAnchored;
    private readonly bool _needsDirectory;

    private IgnoreRule(string line)
    {
        IsException = line.StartsWith('!');
        _needsDirectory = line.EndsWith('/');
        var pattern = line[(IsException ? 1 : 0)..].TrimEnd('/');
        _isAnchored = pattern.Contains('/', StringComparison.Ordinal);
        _names.AddRange(pattern.TrimStart('/').Split('/').Select(static name => name == "**" ? null : ParseName(name)));

        // "a/**" matches what is in the directory, but not the directory itself.
        if (_names[^1] is null)
            _names.Add(static _ => true);
    }

    /// <summary>Whether the rule takes back an earlier one.</summary>
    public bool IsException { get; }

    /// <summary>Returns the rule of a line; null for an empty line or a comment.</summary>
    /// <exception cref="FormatException">The line is malformed. Skipping it could publish what the user meant to leave out.</exception>
    public static IgnoreRule? Parse(string line)
    {
        var text = line.TrimEnd(' ', '\t');
        var hasEscapedSpace = text.Length < line.Length && (text.Length - text.TrimEnd('\\').Length) % 2 == 1;
        return text is "" or ['#', ..] ? null : new(hasEscapedSpace ? line[..(text.Length + 1)] : text);
    }

    /// <summary>Compares the names of a path below the added directory with the rule.</summary>
    public bool Matches(ReadOnlySpan<string> path, bool isDirectory) =>
        (isDirectory || !_needsDirectory) && MatchesSequence(_names, _isAnchored ? path : path[^1..]);

    private static Predicate<string> ParseName(string pattern)
    {
        var rest = new Queue<int>(ToCodePoints(pattern));
        var letters = new List<Predicate<int>?>();
        while (rest.TryDequeue(out var next))
        {
            var literal = Unescape(next, rest);
            letters.Add(next switch
            {
                '*' => null,
                '?' => static _ => true,
                '[' => ParseClass(rest),
                _ => letter => letter == literal,
            });
        }

        return pattern.AsSpan().ContainsAny(@"*?[\") ? name => MatchesSequence(letters, ToCodePoints(name)) : name => name == pattern;
    }

    private static Predicate<int> ParseClass(Queue<int> rest)
    {
        var isNegated = rest.TryPeek(out var first) && first is '!' or '^';
        if (isNegated)
            rest.Dequeue();
        var ranges = new List<(int Low, int High)>();
        while (rest.TryDequeue(out var next))
        {
            if (next == ']' && ranges.Count > 0)
                return letter => ranges.Exists(range => range.Low <= letter && letter <= range.High) != isNegated;
            if (next == '[' && rest.TryPeek(out var colon) && colon == ':')
                throw new FormatException("named classes such as [:digit:] are not supported. Write a range, such as [0-9]");
            var literal = Unescape(next, rest);
            if (next == '-' && ranges.Count > 0 && ranges[^1].Low == ranges[^1].High && rest.TryPeek(out var high) && high != ']')
                ranges[^1] = (ranges[^1].Low, Unescape(rest.Dequeue(), rest));
            else
                ranges.Add((literal, literal));
        }

        throw new FormatException(@"a [ is not closed. Write \[ for the character itself");
    }

    private static int Unescape(int letter, Queue<int> rest) => letter != '\\' ? letter
        : rest.TryDequeue(out var escaped) && !Rune.IsLetterOrDigit(new Rune(escaped)) ? escaped
        : throw new FormatException("a backslash only escapes a special character. Write / between directories, also on Windows");

    private static int[] ToCodePoints(string text) => [.. text.EnumerateRunes().Select(static rune => rune.Value)];

    /// <summary>Matches a pattern in which null stands for any run of items. Only the last run is retried, which bounds the time.</summary>
    private static bool MatchesSequence<T>(List<Predicate<T>?> pattern, ReadOnlySpan<T> items)
    {
        var (next, item, afterRun, endOfRun) = (0, 0, -1, 0);
        while (item < items.Length)
        {
            if (next < pattern.Count && pattern[next] is null)
                (afterRun, endOfRun) = (++next, item);
            else if (next < pattern.Count && pattern[next]!(items[item]))
                (next, item) = (next + 1, item + 1);
            else if (afterRun >= 0)
                (next, item) = (afterRun, ++endOfRun);
            else
                return false;
        }

        return pattern.FindIndex(next, static part => part is not null) < 0;
    }
}
