namespace Cluster.Model.PinLists;

/// <summary>
/// Decides whether the lines of a list are those of <c>ipfs pin ls</c>. A single line cannot tell, because a name may begin with the word
/// "direct" or "indirect". Taken for a type, that word would leave content unpinned.
/// </summary>
internal static class PinLsLine
{
    /// <summary>Returns whether a text is the type of an indirect pin. Kubo gives those no name, but may tell their root.</summary>
    public static bool IsIndirect(string text) =>
        text == "indirect" || (text.Split(' ') is ["indirect", "through", var root] && Ipld.Cid.TryParse(root, out _, out _));

    /// <summary>Returns the pins of lines with a CID and further words, which the items have as their names.</summary>
    /// <param name="lines">Those lines.</param>
    /// <param name="format">The format, if the user or a header has given it.</param>
    /// <param name="hasOtherLines">Whether the list also has lines of another shape.</param>
    /// <returns>One entry for each line; null for an indirect pin.</returns>
    public static IEnumerable<PinListItem?> Resolve(List<PinListItem> lines, PinListFormat format, bool hasOtherLines)
    {
        if (format == PinListFormat.Detected)
            format = Detect(lines, hasOtherLines);
        return lines.Select(line => format == PinListFormat.PinLs ? ReadType(line) : TextPinList.CheckName(line));
    }

    private static PinListFormat Detect(List<PinListItem> lines, bool hasOtherLines)
    {
        var bare = lines.Find(static line => line.Name is "direct" or "recursive" || IsIndirect(line.Name));
        if (hasOtherLines || !lines.TrueForAll(static line => HasType(line.Name)))
        {
            return bare is null ? PinListFormat.Names : throw new UnclearFormatException(
                bare.Line, "this looks like the output of \"ipfs pin ls\", but other lines do not");
        }

        return bare is null && lines.Find(static line => GetFirstWord(line.Name) == "direct") is { } first
            ? throw new UnclearFormatException(first.Line, "it is unclear whether \"direct\" is the type of the pin or begins its name")
            : PinListFormat.PinLs;
    }

    private static string GetFirstWord(string words) => words.Split(' ', 2)[0];

    private static bool HasType(string words) => GetFirstWord(words) is "recursive" or "direct" || IsIndirect(words);

    private static PinListItem? ReadType(PinListItem line) =>
        !HasType(line.Name) ? throw PinListItem.CreateError(line.Line, "\"recursive\", \"direct\" or \"indirect\" must follow the CID")
        : IsIndirect(line.Name) ? null
        : line with { Name = line.Name.Split(' ', 2).ElementAtOrDefault(1) ?? "", IsDirect = GetFirstWord(line.Name) == "direct" };
}
