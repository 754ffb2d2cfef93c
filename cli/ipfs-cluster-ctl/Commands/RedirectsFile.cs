using System.Text;

namespace Cluster.Ctl.Commands;

/// <summary>Finds the common mistakes in a site's <c>_redirects</c>. With any of them, Kubo answers 500 for every missing path.</summary>
internal static class RedirectsFile
{
    public const string Name = "_redirects";

    /// <summary>The limit of https://specs.ipfs.tech/http-gateways/web-redirects-file/.</summary>
    public const int MaxBytes = 64 * 1024;

    /// <summary>Returns what is wrong with the content and what to do; null if nothing is known to be wrong.</summary>
    public static string? FindMistake(ReadOnlySpan<byte> content)
    {
        if (content.Length > MaxBytes)
            return "is larger than 64 KiB. Remove some of its rules.";
        if (content is [0xEF, 0xBB, 0xBF, ..] or [0xFF, 0xFE, ..] or [0xFE, 0xFF, ..])
            return "begins with a byte order mark, which gateways cannot read. Save it as UTF-8 without one.";
        foreach (var (index, line) in Encoding.UTF8.GetString(content).Split('\n').Index())
        {
            var fields = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            if (fields is not ([] or [['#', ..], ..] or [['/', ..], _] or [['/', ..], _, _]))
                return $"has no rule in line {index + 1}. Write it as /FROM TO, optionally followed by a status.";
        }

        return null;
    }

    /// <summary>Returns the mistake in the file of a site's directory; null if it has none, or no such file.</summary>
    public static async Task<string?> FindMistakeAsync(string directory, CancellationToken cancellationToken)
    {
        var path = Path.Combine(directory, Name);
        if (!File.Exists(path))
            return null;
        await using var file = File.OpenRead(path);
        var content = new byte[MaxBytes + 1];
        var length = await file.ReadAtLeastAsync(content, content.Length, throwOnEndOfStream: false, cancellationToken);
        return FindMistake(content.AsSpan(0, length)) is { } mistake ? $"{path} {mistake}" : null;
    }
}
