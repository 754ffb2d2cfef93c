using System.Text;

namespace DurableFiles;

/// <summary>Replaces a file in one step, so that a reader or a crash finds either the old content or the new one.</summary>
public static class AtomicFile
{
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const int ResourceBusy = 16;

    /// <summary>Writes a text in UTF-8.</summary>
    public static void WriteText(string path, string text, AtomicFileOptions? options = null) =>
        Write(path, Encoding.UTF8.GetBytes(text), options);

    /// <summary>Writes a temporary file, syncs it, renames it and syncs the directory. A failed write leaves the old file alone.</summary>
    /// <param name="path">The file, in a directory that exists.</param>
    /// <param name="content">Its new content.</param>
    /// <param name="options">The options; null for the defaults.</param>
    /// <param name="cancellationToken">Checked just before the rename, because the sync may have taken long.</param>
    public static void Write(
        string path, ReadOnlySpan<byte> content, AtomicFileOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new();
        var temporary = options.TemporaryPath ?? path + ".new";
        var creation = new FileStreamOptions { Mode = FileMode.Create, Access = FileAccess.Write, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
            creation.UnixCreateMode = options.IsPublic ? Private | UnixFileMode.GroupRead | UnixFileMode.OtherRead : Private;
        var file = new FileStream(temporary, creation);
        try
        {
            using (file)
            {
                file.Write(content);
                file.Flush(flushToDisk: options.Syncs);
            }

            cancellationToken.ThrowIfCancellationRequested();
            Replace(temporary, path, content);
        }
        catch
        {
            // Half a file is of no use, least of all on a full disk.
            File.Delete(temporary);
            throw;
        }

        if (options.Syncs)
            DirectorySync.Flush(Path.GetDirectoryName(Path.GetFullPath(path))!);
    }

    private static void Replace(string temporary, string path, ReadOnlySpan<byte> content)
    {
        try
        {
            File.Move(temporary, path, overwrite: true);
        }
        catch (IOException error) when (error.HResult == ResourceBusy)
        {
            // A file that is mounted on its own, as into a container, can only be overwritten. Its complete copy stays until that is done.
            using var mounted = new FileStream(path, FileMode.Open, FileAccess.Write);
            mounted.Write(content);
            mounted.SetLength(content.Length);
            mounted.Flush(flushToDisk: true);
            File.Delete(temporary);
        }
    }
}
