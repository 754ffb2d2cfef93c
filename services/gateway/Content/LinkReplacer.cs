using System.Text;

namespace Cluster.Gateway.Content;

/// <summary>Replaces ASCII texts in a page that arrives in parts. A listing can be too large to hold whole. Not thread-safe.</summary>
/// <param name="replacements">The texts, none of which contains "&lt;". Earlier ones are replaced first.</param>
internal sealed class LinkReplacer((string From, string To)[] replacements)
{
    private string _held = "";

    /// <summary>Returns the page up to the last tag that has begun, and holds back the rest, which may end within a link.</summary>
    public ReadOnlyMemory<byte> Replace(ReadOnlySpan<byte> part)
    {
        // Latin-1 keeps every byte as it is.
        var text = _held + Encoding.Latin1.GetString(part);
        var end = Math.Max(0, text.LastIndexOf('<'));
        _held = text[end..];
        return Apply(text[..end]);
    }

    /// <summary>Returns the end of the page.</summary>
    public ReadOnlyMemory<byte> Complete() => Apply(_held);

    private byte[] Apply(string text) => Encoding.Latin1.GetBytes(
        replacements.Aggregate(text, static (page, link) => page.Replace(link.From, link.To, StringComparison.Ordinal)));
}
