using System.Globalization;

namespace Cluster.Pinset.Journal;

/// <summary>A place between two entries of a journal. The default is the place before the first one.</summary>
/// <param name="Offset">Bytes of all entries before it.</param>
/// <param name="Run">The run that wrote the last of them. Another peer or a restored backup has the same offsets in other runs.</param>
public readonly record struct JournalPosition(ulong Offset, ulong Run)
{
    private const int Digits = 16;

    /// <summary>Reads the result of <see cref="ToString"/>.</summary>
    public static bool TryParse(ReadOnlySpan<char> text, out JournalPosition position)
    {
        position = default;
        if (text.Length != 2 * Digits || text.Contains('\0')
            || !ulong.TryParse(text[..Digits], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var offset)
            || !ulong.TryParse(text[Digits..], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var run))
        {
            return false;
        }

        position = new(offset, run);
        return true;
    }

    /// <summary>Returns a text that sorts as the offsets do.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Offset:x16}{Run:x16}");
}
