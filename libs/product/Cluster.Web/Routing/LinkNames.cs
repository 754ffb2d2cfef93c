namespace Cluster.Web.Routing;

/// <summary>The names under which signed links offer whole pins. A name travels in the token, so its length is limited.</summary>
public static class LinkNames
{
    public const int MaxLength = 100;

    private const int MaxExtensionLength = 12;

    /// <summary>Turns any text into one segment of a path, which may be empty. A text that is too long keeps its extension.</summary>
    public static string FromTitle(string title)
    {
        var name = title is "." or ".." ? "" : string.Concat(title.Select(static c => c == '/' || char.IsControl(c) ? '-' : c));
        if (name.Length <= MaxLength)
            return name;
        var extension = GetExtension(name);
        var length = MaxLength - extension.Length;
        return name[..(char.IsLowSurrogate(name[length]) ? length - 1 : length)] + extension;
    }

    /// <summary>Returns the extension with its dot, or nothing. The end of a title such as "Offer v1.2" does not count as one.</summary>
    public static string GetExtension(string name) => Path.GetExtension(name) is { Length: <= MaxExtensionLength } extension
        && extension.Skip(1).All(char.IsAsciiLetterOrDigit) && extension.Any(char.IsAsciiLetter)
            ? extension
            : "";
}
