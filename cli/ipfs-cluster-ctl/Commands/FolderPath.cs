namespace Cluster.Ctl.Commands;

/// <summary>An argument of <c>folder</c>: the name or the CID of a pin, and the names below its root.</summary>
internal sealed record FolderPath(string Folder, IReadOnlyList<string> Names, bool EndsWithSlash)
{
    /// <exception cref="CommandException">The text names no pin, or leads upwards.</exception>
    public static FolderPath Parse(string text)
    {
        // Only a link is decoded. In any other path, spaces and percent signs belong to the names.
        var isLink = (text.StartsWith('/') || text.Contains("://", StringComparison.Ordinal)) && CidArgument.IsContent(text);
        var parts = (isLink && CidArgument.ParseContent(text) is var (cid, path) ? $"{cid}/{path}" : text).Split('/');
        if (parts[0] is "" or "." || parts.Contains(".."))
        {
            throw new CommandException(
                string.Empty, $"\"{text}\" must begin with the name or the CID of a pin, and must not contain \"..\".");
        }

        return new(parts[0], [.. parts.Skip(1).Where(static name => name is not ("" or "."))], text.EndsWith('/') || parts[^1] == ".");
    }
}
