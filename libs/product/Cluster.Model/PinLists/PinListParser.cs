namespace Cluster.Model.PinLists;

/// <summary>Parses a list of pins in any of its formats, for the command line and for the peer. Does no I/O.</summary>
public static class PinListParser
{
    /// <summary>Returns each CID once, with its last name. A recursive entry outweighs a direct one.</summary>
    /// <exception cref="FormatException">The list is invalid or ambiguous; the message names the line.</exception>
    public static IReadOnlyList<PinListItem> Parse(string text, PinListFormat format = PinListFormat.Detected) =>
        Parse(text, format, static item => item.Target);

    /// <summary>Parses a list of pins to remove. It returns a CID once for each owner, because each has a pin of its own.</summary>
    /// <exception cref="FormatException">The list is invalid or ambiguous; the message names the line.</exception>
    public static IReadOnlyList<PinListItem> ParseByOwner(string text, PinListFormat format = PinListFormat.Detected) =>
        Parse(text, format, static item => (item.Target, item.Owner));

    private static List<PinListItem> Parse<TKey>(string text, PinListFormat format, Func<PinListItem, TKey> getKey)
        where TKey : notnull
    {
        text = text.Trim('\uFEFF', '\u001A').Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
        var items = new OrderedDictionary<TKey, PinListItem>();
        var listed = format == PinListFormat.Detected && text.AsSpan().TrimStart() is ['[' or '{', ..]
            ? new JsonPinList(text).Parse()
            : new TextPinList(text, format).Parse();

        // The pin of a directory keeps the files in it, so they get no pins of their own.
        var added = listed.Where(item => item.IsAdded).Select(item => item.Name).ToHashSet();
        foreach (var item in listed.Where(item => !item.IsAdded || item.Name.Split('/', 2) is not [var top, _] || !added.Contains(top)))
            items[getKey(item)] = items.TryGetValue(getKey(item), out var earlier) ? Combine(earlier, item) : item;

        return [.. items.Values];
    }

    private static PinListItem Combine(PinListItem earlier, PinListItem later) => later with
    {
        Name = later.Name.Length > 0 ? later.Name : earlier.Name,
        IsDirect = earlier.IsDirect == later.IsDirect ? later.IsDirect : false,
        Options = later.Options == ListedOptions.None ? earlier.Options : later.Options,
    };
}
