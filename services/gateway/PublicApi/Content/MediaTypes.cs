using System.Buffers;
using System.Text.Unicode;
using Cluster.Gateway.Content.Responses;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>
/// Guesses the media type of a file. No file gets the type of a script or a style sheet, because the console's content security policy
/// trusts those of its own origin, and the API shares that origin.
/// </summary>
internal static class MediaTypes
{
    /// <summary>The number of bytes that <see cref="Guess"/> needs from the start of a file.</summary>
    public const int SampleLength = 512;

    public const string Binary = "application/octet-stream";

    private const string Text = "text/plain; charset=utf-8";

    // The control characters that do not occur in text. Tab, line ends, form feed and escape do.
    private static readonly SearchValues<byte> BinaryBytes =
        SearchValues.Create([.. Enumerable.Range(0, 32).Except([9, 10, 12, 13, 27]).Select(value => (byte)value)]);

    private static readonly HashSet<string> TrustedExtensions = new(StringComparer.OrdinalIgnoreCase)
    {
        ".html", ".htm", ".json", ".pdf", ".png", ".jpg", ".jpeg", ".gif", ".webp", ".avif", ".bmp", ".ico",
        ".svg", ".mp4", ".m4v", ".webm", ".mp3", ".m4a", ".ogg", ".opus", ".wav", ".flac",
    };

    /// <summary>Returns the type for the extension of a name; null if the content must decide.</summary>
    public static string? FindByName(string name)
    {
        var type = TrustedExtensions.Contains(Path.GetExtension(name)) ? ExtensionTypes.Find(name) : null;
        return type == "text/html" ? "text/html; charset=utf-8" : type;
    }

    /// <summary>Returns the type that the first bytes of a file suggest.</summary>
    public static string Guess(ReadOnlySpan<byte> start) => start switch
    {
        [0x89, (byte)'P', (byte)'N', (byte)'G', ..] => "image/png",
        [0xFF, 0xD8, 0xFF, ..] => "image/jpeg",
        [0xFF, 0xFE, ..] => "text/plain; charset=utf-16le",
        [0xFE, 0xFF, ..] => "text/plain; charset=utf-16be",
        _ when start.StartsWith("GIF87a"u8) || start.StartsWith("GIF89a"u8) => "image/gif",
        _ when start.StartsWith("%PDF-"u8) => "application/pdf",
        { Length: >= 12 } when start.StartsWith("RIFF"u8) && start[8..].StartsWith("WEBP"u8) => "image/webp",
        { Length: >= 12 } when start[4..].StartsWith("ftypisom"u8) || start[4..].StartsWith("ftypmp4"u8) => "video/mp4",
        _ => IsText(start) ? Text : Binary,
    };

    /// <summary>Returns whether browsers show this type in a viewer of their own, which does not work in a sandbox.</summary>
    public static bool HasViewer(string type) => type == "application/pdf"
        || type.StartsWith("video/", StringComparison.Ordinal)
        || type.StartsWith("audio/", StringComparison.Ordinal);

    private static bool IsText(ReadOnlySpan<byte> start)
    {
        start = start[..Math.Min(start.Length, SampleLength)];

        // The sample may end within a character.
        var status = Utf8.ToUtf16(start, stackalloc char[SampleLength], out _, out _, replaceInvalidSequences: false, isFinalBlock: false);
        return status != OperationStatus.InvalidData && !start.ContainsAny(BinaryBytes);
    }
}
