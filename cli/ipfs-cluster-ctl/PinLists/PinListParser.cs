using System.Buffers;
using System.Text;
using System.Text.Unicode;

namespace Cluster.Ctl.PinLists;

/// <summary>Parses a list of pins in any of its formats and encodings. Does no I/O.</summary>
internal static class PinListParser
{
    /// <summary>Returns each CID once, with its last name. A recursive entry outweighs a direct one.</summary>
    /// <exception cref="FormatException">The list is invalid or ambiguous; the message names the line.</exception>
    public static IReadOnlyList<PinListItem> Parse(ReadOnlySpan<byte> bytes)
    {
        var text = Decode(bytes).Trim('\uFEFF', '\u001A').Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        var items = new OrderedDictionary<string, PinListItem>();
        var listed = text.AsSpan().TrimStart() is ['[' or '{', ..] ? new JsonPinList(text).Parse() : new TextPinList(text).Parse();

        // The pin of a directory keeps the files in it, so they get no pins of their own.
        var added = listed.Where(item => item.IsAdded).Select(item => item.Name).ToHashSet();
        foreach (var item in listed.Where(item => !item.IsAdded || item.Name.Split('/', 2) is not [var top, _] || !added.Contains(top)))
            items[item.Target] = items.TryGetValue(item.Target, out var earlier) ? Combine(earlier, item) : item;

        return items.Values;
    }

    private static PinListItem Combine(PinListItem earlier, PinListItem later) => later with
    {
        Name = later.Name.Length > 0 ? later.Name : earlier.Name,
        IsDirect = earlier.IsDirect == later.IsDirect ? later.IsDirect : false,
        Options = later.Options == ListedOptions.None ? earlier.Options : later.Options,
    };

    private static string Decode(ReadOnlySpan<byte> bytes) => bytes switch
    {
        [0xFF, 0xFE, 0, 0, ..] => Encoding.UTF32.GetString(bytes),
        [0xFF, 0xFE, ..] or [not 0, 0, ..] => Encoding.Unicode.GetString(bytes),
        [0xFE, 0xFF, ..] or [0, not 0, ..] => Encoding.BigEndianUnicode.GetString(bytes),
        [0x50, 0x4B, 3, 4, ..] or [0x1F, 0x8B, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..] =>
            throw PinListItem.CreateError(1, "this is a workbook or an archive; save the list as CSV, or unpack it"),
        _ => Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : throw CreateEncodingError(bytes),
    };

    // A guessed code page would give pins wrong names.
    private static FormatException CreateEncodingError(ReadOnlySpan<byte> bytes)
    {
        var valid = 0;
        while (Rune.DecodeFromUtf8(bytes[valid..], out _, out var length) == OperationStatus.Done)
            valid += length;
        return PinListItem.CreateError(bytes[..valid].Count((byte)'\n') + 1, "the encoding is not Unicode; save the file as UTF-8");
    }
}
