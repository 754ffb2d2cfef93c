using System.Globalization;

namespace Cluster.Service.Configuration;

/// <summary>Copies of the files that <c>init</c> replaces.</summary>
internal static class FileBackup
{
    /// <summary>Copies a file to the first free <c>PATH.old.N</c>. No copy is replaced: it may be the last one with a secret.</summary>
    /// <returns>The path of the copy; null if the file is missing or empty.</returns>
    public static string? Create(string path)
    {
        if (new FileInfo(path) is not { Exists: true, Length: > 0 })
            return null;
        var target = Enumerable.Range(0, int.MaxValue)
            .Select(number => string.Create(CultureInfo.InvariantCulture, $"{path}.old.{number}"))
            .First(static name => !Path.Exists(name));
        using var source = File.OpenRead(path);
        using var copy = new FileStream(target, new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        });
        source.CopyTo(copy);
        copy.Flush(flushToDisk: true);
        return target;
    }
}
