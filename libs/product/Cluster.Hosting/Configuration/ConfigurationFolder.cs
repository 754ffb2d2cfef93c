using DurableFiles;

namespace Cluster.Hosting.Configuration;

/// <summary>The files of a configuration folder.</summary>
public sealed class ConfigurationFolder
{
    private const UnixFileMode OwnerReadsAndWrites = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public ConfigurationFolder(string path) => Root = Path.GetFullPath(path);

    /// <summary>The folder itself, absolute.</summary>
    public string Root { get; }

    public string Configuration => Path.Combine(Root, "service.json");

    public string Identity => Path.Combine(Root, "identity.json");

    public string ServiceToken => Path.Combine(Root, "service-token");

    /// <summary>Whether a path exists, or an error prevents the check.</summary>
    public static bool MayExist(string path)
    {
        try
        {
            _ = File.GetAttributes(path);
            return true;
        }
        catch (Exception error) when (error is FileNotFoundException or DirectoryNotFoundException)
        {
            // A file in place of a parent folder counts as existing, so that the next write reports the error.
            return File.Exists(Path.GetDirectoryName(path));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return true;
        }
    }

    /// <summary>Makes the folder for its owner only, with the folders above it.</summary>
    public static void Create(string path)
    {
        if (Directory.Exists(path))
            return;
        // The mode holds for the last folder of a path only.
        if (Path.GetDirectoryName(path) is { } parent)
            Create(parent);
        Directory.CreateDirectory(path, OwnerReadsAndWrites | UnixFileMode.UserExecute);
        DirectorySync.Flush(Path.GetFullPath(Path.Combine(path, "..")));
    }

    /// <summary>Writes a file that only its owner may read, in one step: a crash leaves the old or the new text.</summary>
    public static void WriteSecret(string path, string text) => AtomicFile.WriteText(path, text);

    /// <summary>Writes a file that all users may read.</summary>
    public static void WritePublic(string path, string text) => AtomicFile.WriteText(path, text, new() { IsPublic = true });
}
