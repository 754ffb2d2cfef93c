using System.Text;
using Cluster.Gateway.PublicApi.Content;

namespace Cluster.Gateway.Content.Links;

/// <summary>Guesses the extension of a shared file from its content, because IPFS stores no name for a single file.</summary>
internal static class FileExtensions
{
    /// <summary>An office document is a ZIP archive, and the entry that tells its kind need not be the first.</summary>
    public const int SampleLength = 16 << 10;

    private static readonly (int Offset, string Signature, string Extension)[] Signatures =
    [
        (38, "application/vnd.oasis.opendocument.text", ".odt"), (38, "application/vnd.oasis.opendocument.spreadsheet", ".ods"),
        (38, "application/vnd.oasis.opendocument.presentation", ".odp"), (38, "application/epub+zip", ".epub"),
        (0, "\u001f\u008b", ".gz"), (0, "7z\u00bc\u00af", ".7z"), (257, "ustar", ".tar"), (0, "ID3", ".mp3"), (0, "fLaC", ".flac"),
        (0, "OggS", ".ogg"), (8, "WAVE", ".wav"), (4, "ftypqt", ".mov"), (4, "ftypM4A", ".m4a"), (4, "ftypheic", ".heic"),
    ];

    /// <summary>Returns the extension with its dot; nothing if the start of the file does not tell it.</summary>
    public static string Guess(ReadOnlySpan<byte> start) => MediaTypes.Guess(start) switch
    {
        "application/pdf" => ".pdf",
        "image/png" => ".png",
        "image/jpeg" => ".jpg",
        "image/gif" => ".gif",
        "image/webp" => ".webp",
        "video/mp4" => ".mp4",
        MediaTypes.Binary => GuessBinary(start),
        _ => GuessText(Encoding.UTF8.GetString(start).TrimStart('\ufeff').TrimStart()),
    };

    // The extension decides the media type. Markup and JSON get none in doubt, so that they are not served as plain text.
    private static string GuessText(string text) => text switch
    {
        ['<', ..] when text.Contains("<!doctype html", StringComparison.OrdinalIgnoreCase)
            || text.Contains("<html", StringComparison.OrdinalIgnoreCase) => ".html",
        _ when text.StartsWith("<svg", StringComparison.Ordinal) => ".svg",
        ['<' or '{' or '[', ..] => "",
        _ => ".txt",
    };

    private static string GuessBinary(ReadOnlySpan<byte> start)
    {
        foreach (var (offset, signature, extension) in Signatures)
        {
            if (start.Length > offset && start[offset..].StartsWith(Encoding.Latin1.GetBytes(signature)))
                return extension;
        }

        return !start.StartsWith("PK\u0003\u0004"u8) ? ""
            : start.IndexOf("word/document.xml"u8) >= 0 || start.IndexOf("word/_rels/"u8) >= 0 ? ".docx"
            : start.IndexOf("xl/worksheets/"u8) >= 0 || start.IndexOf("xl/_rels/"u8) >= 0 ? ".xlsx"
            : start.IndexOf("ppt/slides/"u8) >= 0 || start.IndexOf("ppt/_rels/"u8) >= 0 ? ".pptx"
            : ".zip";
    }
}
