using Cluster.Ctl.Commands;
using Cluster.Ctl.Platform;
using Ipld;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Ctl.Mirroring;

/// <summary>The status of a local file. As long as it stays the same, the content is taken to be the same.</summary>
/// <param name="Kind">The type.</param>
/// <param name="Mode">The twelve permission bits. On Windows they only tell whether the file is read-only.</param>
/// <param name="Size">The bytes of a file.</param>
/// <param name="Modified">The mtime.</param>
/// <param name="Changed">The ctime, which no program can set back. Windows has the time of creation here.</param>
/// <param name="Inode">The inode; 0 on Windows. The device is left out, because its number can change with each mount.</param>
internal readonly record struct FileStamp(FileKind Kind, uint Mode, long Size, FileTime Modified, FileTime Changed, ulong Inode)
{
    // The clock of a file system advances with the kernel's tick, and that of FAT every two seconds.
    private const double FineTickSeconds = 0.05;
    private const double CoarseTickSeconds = 2;

    /// <summary>The mode and the date as they are stored.</summary>
    public EntryAttributes Attributes => new(Mode, EntryAttributes.CreateTime(Modified.Seconds, Modified.Nanoseconds));

    /// <summary>Reads the stamp of a path. A link is followed only if the path ends in a slash.</summary>
    public static (FileStamp Stamp, FileError? Error) Read(string path)
    {
        if (!OperatingSystem.IsWindows())
            return CLibrary.ReadStamp(path) is { } stamp ? (stamp, null) : (default, FileError.FromLastCall());
        var (status, error) = FileStatus.Read(path);
        var file = new FileInfo(Path.TrimEndingDirectorySeparator(path));
        return error is null
            ? (Create(status, file.Attributes, file.LastWriteTimeUtc, file.CreationTimeUtc), null)
            : (default, new(error, IsMissing: IsMissingOnWindows(path)));
    }

    /// <summary>Reads the stamp of an open file.</summary>
    public static (FileStamp Stamp, FileError? Error) Read(SafeFileHandle file)
    {
        if (!OperatingSystem.IsWindows())
            return CLibrary.ReadStamp(file) is { } stamp ? (stamp, null) : (default, FileError.FromLastCall());
        try
        {
            var status = new FileStatus(FileKind.Regular, RandomAccess.GetLength(file));
            return (Create(status, File.GetAttributes(file), File.GetLastWriteTimeUtc(file), File.GetCreationTimeUtc(file)), null);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return (default, FileError.FromException(error));
        }
    }

    /// <summary>
    /// Returns whether a cache may rely on this stamp for content whose reading began at some time. Within one tick of the file system's
    /// clock, a further write would leave the stamp as it is.
    /// </summary>
    public bool IsSettled(DateTimeOffset now)
    {
        return IsPast(Modified) && IsPast(Changed);

        bool IsPast(FileTime time) =>
            Math.Abs(FileTime.FromDate(now).GetSecondsSince(time)) > (time.Nanoseconds == 0 ? CoarseTickSeconds : FineTickSeconds);
    }

    private static FileStamp Create(FileStatus status, FileAttributes attributes, DateTime written, DateTime created)
    {
        const uint Directory = 0b111_101_101;
        const uint Writable = 0b110_100_100;
        const uint ReadOnly = 0b100_100_100;
        var mode = status.Kind == FileKind.Folder ? Directory : attributes.HasFlag(FileAttributes.ReadOnly) ? ReadOnly : Writable;
        return new(status.Kind, mode, status.Size, FileTime.FromDate(written), FileTime.FromDate(created), Inode: 0);
    }

    private static bool IsMissingOnWindows(string path)
    {
        try
        {
            File.GetAttributes(path);
            return false;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return FileError.FromException(error).IsMissing;
        }
    }
}
