using System.Globalization;
using System.IO.Enumeration;
using System.Text;

namespace Ipld;

/// <summary>
/// Compares file names as people read them. macOS often stores "é" as a letter and an accent, while a keyboard types one character.
/// </summary>
public static class SimilarNames
{
    // Korean syllables are composed by arithmetic from a first consonant, a vowel and an optional last consonant.
    private const int FirstSyllable = 0xac00;
    private const int Consonants = 19;
    private const int Vowels = 21;
    private const int Endings = 28;

    private static readonly Lazy<Dictionary<(char, char), char>> Compositions = new(ReadCompositions);
    private static readonly Lazy<Dictionary<char, (char First, char Second)>> Decompositions =
        new(static () => Compositions.Value.ToDictionary(static entry => entry.Value, static entry => entry.Key));

    /// <summary>Returns a text that is equal for names which differ only in case, or in being composed (NFC) or decomposed (NFD).</summary>
    public static string Fold(string name) => Compose(name).ToUpperInvariant();

    /// <summary>Joins letters with their accents. <see cref="string.Normalize()"/> does nothing in a program without ICU.</summary>
    public static string Compose(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (Ascii.IsValid(name))
            return name;
        var text = new StringBuilder(name.Length);
        foreach (var next in name)
        {
            if (text.Length > 0 && Join(text[^1], next) is { } joined)
                text[^1] = joined;
            else
                text.Append(next);
        }

        return text.ToString();
    }

    /// <summary>
    /// Returns a text by which names sort as in a dictionary: in lower case and without accents. The key of a name begins with the key of
    /// each of its beginnings. Databases store these keys, so the result for a name must never change.
    /// </summary>
    public static string GetSortKey(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        if (Ascii.IsValid(name))
            return name.ToLowerInvariant();
        var key = new StringBuilder(name.Length);
        foreach (var next in name)
            AppendSortKey(key, next);
        return key.ToString();
    }

    /// <summary>Returns a key like that of <see cref="GetSortKey"/>, in whose ordinal order numbers also follow their value.</summary>
    public static string GetNaturalKey(string name)
    {
        var rest = GetSortKey(name).AsSpan();
        var key = new StringBuilder(rest.Length + 4);
        while (rest.IndexOfAnyInRange('0', '9') is >= 0 and var start)
        {
            var end = rest[start..].IndexOfAnyExceptInRange('0', '9') is >= 0 and var length ? start + length : rest.Length;
            var digits = rest[start..end].TrimStart('0');

            // The zero keeps the place of digits among other characters, and after it the shorter number comes first.
            key.Append(rest[..start]).Append('0').Append((char)Math.Min(digits.Length, char.MaxValue)).Append(digits);
            rest = rest[end..];
        }

        return key.Append(rest).ToString();
    }

    /// <summary>Returns a text that is equal for names which sort alike. A search compares these, so it ignores case and accents.</summary>
    public static string GetSearchKey(string name) => Ascii.IsValid(name) ? name.ToUpperInvariant() : Fold(GetSortKey(name));

    /// <summary>Returns a test for names that contain the pattern, or that match it as a whole with the wildcards * and ?.</summary>
    public static Predicate<string> CreateFilter(string pattern)
    {
        var wanted = GetSearchKey(pattern);
        var hasWildcard = wanted.AsSpan().ContainsAny('*', '?');
        return name => GetSearchKey(name) is var key && (key.Contains(wanted, StringComparison.Ordinal)
            || (hasWildcard && FileSystemName.MatchesSimpleExpression(wanted, key, ignoreCase: false)));
    }

    private static void AppendSortKey(StringBuilder key, char letter)
    {
        if (letter - FirstSyllable is >= 0 and < Consonants * Vowels * Endings and var syllable)
        {
            key.Append((char)(0x1100 + (syllable / (Vowels * Endings)))).Append((char)(0x1161 + (syllable / Endings % Vowels)));
            if (syllable % Endings > 0)
                key.Append((char)(0x11a7 + (syllable % Endings)));
        }
        else if (Decompositions.Value.TryGetValue(letter, out var parts))
        {
            AppendSortKey(key, parts.First);
            AppendSortKey(key, parts.Second);
        }
        else if (letter is < '\u0300' or > '\u036f')
        {
            // Unicode still adds letters with a case to other blocks, whose keys would then change with the runtime.
            var hasStableCase = letter is < '\u0590' or (>= '\uff21' and <= '\uff5a');
            key.Append(hasStableCase ? char.ToLowerInvariant(char.ToUpperInvariant(letter)) : letter);
        }
    }

    private static char? Join(char first, char second) => (first - 0x1100, first - FirstSyllable, second - 0x1161, second - 0x11a7) switch
    {
        ( >= 0 and < Consonants and var consonant, _, >= 0 and < Vowels and var vowel, _) =>
            (char)(FirstSyllable + (((consonant * Vowels) + vowel) * Endings)),
        (_, >= 0 and < Consonants * Vowels * Endings and var syllable, _, > 0 and < Endings and var ending) when syllable % Endings == 0 =>
            (char)(first + ending),
        _ => Compositions.Value.TryGetValue((first, second), out var joined) ? joined : null,
    };

    /// <summary>Each word of the table has two characters and their canonical composition in Unicode, in hexadecimal.</summary>
    private static Dictionary<(char, char), char> ReadCompositions()
    {
        using var reader = new StreamReader(typeof(SimilarNames).Assembly.GetManifestResourceStream("compositions.txt")!);
        return reader.ReadToEnd().Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Select(static word => ulong.Parse(word, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture))
            .ToDictionary(static word => ((char)(word >> 32), (char)(word >> 16 & 0xffff)), static word => (char)(word & 0xffff));
    }
}
