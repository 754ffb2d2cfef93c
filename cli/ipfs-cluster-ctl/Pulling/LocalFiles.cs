using System.Security.Cryptography;
using System.Text;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;
using Cluster.Ctl.Platform;
using Cluster.Model;
using Ipld;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Ctl.Pulling;

/// <summary>The calls of the file system that a pull makes. Each fails with an exception of I/O or of access.</summary>
internal static class LocalFiles
{
    private const string TemporaryPrefix = ".ipfs-cluster-pull-";
    private const int TemporaryDigits = 16;
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>Returns whether an error leaves hope for the other entries. A full disk does not.</summary>
    public static bool ConcernsOneEntry(Exception error) => error is UnauthorizedAccessException
        || (error is IOException && !(OperatingSystem.IsWindows()
            ? (error.HResult & 0xffff) is 39 or 112
            : error.HResult == 28 || error.HResult == (OperatingSystem.IsMacOS() ? 69 : 122)));

    /// <summary>Returns whether a file could not be opened because another process has locked it.</summary>
    public static bool IsLocked(IOException error) =>
        OperatingSystem.IsWindows() ? (error.HResult & 0xffff) == 32 : error.HResult == (OperatingSystem.IsMacOS() ? 35 : 11);

    public static string Describe(Exception error) => ErrorText.Cause(error).TrimEnd('.');

    /// <summary>Returns the name under which an entry is built beside its place. Each run uses the same, so a pull can continue.</summary>
    public static string GetTemporaryName(string name) =>
        TemporaryPrefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, TemporaryDigits / 2);

    public static bool IsTemporary(string name) =>
        name.Length == TemporaryPrefix.Length + TemporaryDigits && name.StartsWith(TemporaryPrefix, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the stamp of a path without following a link; null if nothing is there.</summary>
    public static FileStamp? Find(string path) => FileStamp.Read(path) switch
    {
        (var stamp, null) => stamp,
        (_, { IsMissing: true }) => null,
        (_, var error) => throw new IOException(error.Text),
    };

    /// <summary>Returns whether a file has another hard link, which a change of its bytes, mode or date would reach too.</summary>
    public static bool HasOtherLinks(string path) =>
        !OperatingSystem.IsWindows() && (CLibrary.CountLinks(path) ?? throw new IOException(FileStatus.GetErrorText())) > 1;

    /// <summary>Compares two stamps without their ctimes, which also change with a rename or with another hard link.</summary>
    public static bool IsSameFile(FileStamp? first, FileStamp? second) =>
        first is { } one && second is { } other ? one with { Changed = other.Changed } == other : first == second;

    /// <summary>Lists a directory in ordinal order, without the entries that have vanished meanwhile.</summary>
    public static List<LocalEntry> List(string path)
    {
        var (entries, error) = LocalDirectory.Read(path);
        return error is null
            ? [.. entries.Where(static entry => entry.Error is not { IsMissing: true })]
            : throw new IOException(error.Text);
    }

    public static SafeFileHandle OpenRead(string path) => File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);

    /// <summary>Fills a buffer from a file. Returns false if the file ends before that.</summary>
    public static bool TryRead(string path, long offset, Span<byte> buffer)
    {
        using var file = OpenRead(path);
        while (!buffer.IsEmpty && RandomAccess.Read(file, buffer, offset) is > 0 and var read)
        {
            buffer = buffer[read..];
            offset += read;
        }

        return buffer.IsEmpty;
    }

    /// <summary>Makes sure that a path is a file that can be written, and returns whether an earlier run has left it.</summary>
    public static bool OpenTemporary(string path, bool isPrivate)
    {
        if (Find(path) is { } left)
        {
            // One that has got its final mode already may be read-only.
            if (left is { Kind: FileKind.Regular, Size: > 0 } && ((UnixFileMode)left.Mode & Private) == Private && !HasOtherLinks(path))
                return true;
            File.Delete(path);
        }

        var creation = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write, BufferSize = 0 };
        if (isPrivate && !OperatingSystem.IsWindows())
            creation.UnixCreateMode = Private;
        new FileStream(path, creation).Dispose();
        return false;
    }

    public static void Sync(string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, OperatingSystem.IsWindows() ? FileAccess.Write : FileAccess.Read);
        RandomAccess.FlushToDisk(file);
    }

    public static void CreateLink(string path, byte[] target)
    {
        if (OperatingSystem.IsWindows())
            File.CreateSymbolicLink(path, FileNameText.FromBytes(target).Replace('/', '\\'));
        else
            CLibrary.CreateLink(path, target);
    }

    public static void Rename(string path, string newPath)
    {
        if (OperatingSystem.IsWindows())
            File.Move(path, newPath, overwrite: true);
        else
            CLibrary.Replace(path, newPath);
    }

    /// <summary>Sets the mode of a file or a directory, if there is one.</summary>
    public static void SetMode(string path, uint? mode)
    {
        if (mode is not null && !OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, (UnixFileMode)mode);
    }

    /// <summary>Sets the date of an entry without following a link, if there is one.</summary>
    public static void SetDate(string path, FileTime? date)
    {
        const long FirstWindowsSecond = -11_644_473_599;
        if (date is not { } time)
            return;
        if (!OperatingSystem.IsWindows())
        {
            CLibrary.SetModified(path, time);
            return;
        }

        var seconds = Math.Clamp(time.Seconds, FirstWindowsSecond, DateTimeOffset.MaxValue.ToUnixTimeSeconds());
        FileSystemInfo entry = Directory.Exists(path) ? new DirectoryInfo(path) : new FileInfo(path);
        entry.LastWriteTimeUtc = DateTimeOffset.FromUnixTimeSeconds(seconds).AddTicks(time.Nanoseconds / 100).UtcDateTime;
    }
}
