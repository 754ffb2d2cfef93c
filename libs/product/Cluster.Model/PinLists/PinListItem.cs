using Ipld;

namespace Cluster.Model.PinLists;

/// <summary>An entry of a list of pins.</summary>
/// <param name="Line">The line on which it begins.</param>
/// <param name="Target">A CID, or a path that begins with a slash.</param>
/// <param name="Name">The name; empty if the list has none.</param>
/// <param name="IsDirect">Whether the list calls the pin direct or recursive; null if it does neither.</param>
public sealed record PinListItem(int Line, string Target, string Name, bool? IsDirect)
{
    private const int MaxShownLength = 80;

    public ListedOptions Options { get; init; } = ListedOptions.None;

    /// <summary>Whether the entry is in the output of an add, which also lists each file within a directory.</summary>
    public bool IsAdded { get; init; }

    /// <summary>The user among whose pins the entry was listed; empty if the list names none.</summary>
    public string Owner { get; init; } = "";

    /// <exception cref="FormatException">The text is no CID or path.</exception>
    public static PinListItem Parse(int line, string text, string name = "", bool? isDirect = null)
    {
        if (ParseTarget(text) is { } target)
            return new(line, target, name, isDirect);
        var shown = string.Concat(text.Take(MaxShownLength).Select(letter => char.IsControl(letter) ? '?' : letter));
        throw CreateError(line, text.Length == 0 ? "the CID is missing" : $"\"{shown}\" is neither a CID nor a path or link with one");
    }

    /// <summary>Returns the usual spelling of a CID, a path or a link to a gateway; null for other text.</summary>
    public static string? ParseTarget(string text)
    {
        text = text.Trim().Trim('\uFEFF', '\u200B');
        text = GatewayUrl.ToPath(text) ?? text;
        if (text.Split("://", 2) is [("ipfs" or "ipns") and var scheme, var rest])
            text = $"/{scheme}/{Uri.UnescapeDataString(rest.Split('?', '#')[0])}";
        if (text.StartsWith("/ipns/", StringComparison.Ordinal))
            return text.TrimEnd('/') is { Length: > 6 } name ? name : null;
        var parts = text[(text.StartsWith("/ipfs/", StringComparison.Ordinal) ? "/ipfs/".Length : 0)..].TrimEnd('/').Split('/', 2);
        if (!Cid.TryParse(parts[0], out var cid, out _))
            return null;
        return parts is [_, var path] ? $"/ipfs/{cid}/{path}" : cid.ToString();
    }

    public static FormatException CreateError(long line, string reason) => new(FormattableString.Invariant($"line {line}: {reason}"));
}
