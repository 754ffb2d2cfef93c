using System.Runtime.InteropServices;
using Cluster.Connector.BlockStores;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Connector.Writing;

/// <summary>
/// A real file system. It calls the C library, because .NET cannot sync a directory, throws for each missing file, locks each file that
/// it opens, and may copy a file that it is told to rename.
/// </summary>
/// <param name="root">A directory on that file system.</param>
internal sealed partial class LinuxBlockDisk(string root) : IBlockDisk
{
    // O_CLOEXEC | O_RDONLY
    private const int ReadOnly = 0x80000;

    // O_CLOEXEC | O_EXCL | O_CREAT | O_WRONLY
    private const int CreateNew = 0x80000 | 0x80 | 0x40 | 0x1;

    // An import of Kubo uses these modes, less the umask. It runs as the same user.
    private const UnixFileMode FileMode = (UnixFileMode)0b110_110_110;
    private const UnixFileMode DirectoryMode = (UnixFileMode)0b111_101_101;

    // SYNC_FILE_RANGE_WRITE
    private const uint BeginWriting = 2;

    // Smaller files are cheaper to write together, at their sync.
    private const int MinEarlyBytes = 128 << 10;

    private const int MaxConcurrentSyncs = 8;

    private readonly DiskThreads _threads = new(maxThreads: 2 * MaxConcurrentSyncs);

    /// <summary>
    /// The number of files and directories from which the whole file system is synced instead. That takes one flush of the disk, but also
    /// waits for the writes of other programs.
    /// </summary>
    public int MinPathsOfWholeSync { get; init; } = 32;

    private bool CanSyncWhole =>
        ReadFileSystem(root, out var status) == 0 && IsWholeSyncSafe((uint)status.Type, Environment.OSVersion.Version);

    /// <summary>Returns whether <c>syncfs</c> reports every failure. It does so on ext4, XFS and Btrfs, from Linux 5.17 on.</summary>
    public static bool IsWholeSyncSafe(uint fileSystemType, Version kernel) =>
        fileSystemType is 0xEF53 or 0x58465342 or 0x9123683E && kernel >= new Version(5, 17);

    public Task RunAsync(Action work) => _threads.RunAsync(work, CancellationToken.None);

    public int? Read(string path, Span<byte> buffer)
    {
        var descriptor = Open(path, ReadOnly, 0);
        if (descriptor < 0)
            return Marshal.GetLastPInvokeError() == SystemErrors.NoSuchFile ? null : throw CreateError("open", path);
        using var file = new SafeFileHandle(descriptor, ownsHandle: true);
        var total = 0;
        while (total < buffer.Length)
        {
            var read = (int)ReadSome(descriptor, buffer[total..], buffer.Length - total);
            if (read == 0)
                break;
            total += CheckProgress(read, "read", path);
        }

        return total;
    }

    public void Create(string path, ReadOnlySpan<byte> data)
    {
        var descriptor = Check(Open(path, CreateNew, FileMode), "create", path);
        try
        {
            for (var rest = data; !rest.IsEmpty;)
                rest = rest[CheckProgress((int)WriteSome(descriptor, rest, rest.Length), "write", path)..];

            // The disk then works while further blocks arrive. This is only a hint, and the sync reports what fails.
            if (data.Length >= MinEarlyBytes)
                _ = SyncRange(descriptor, 0, 0, BeginWriting);
        }
        catch (IOException)
        {
            _ = Close(descriptor);
            throw;
        }

        // A network file system reports a failed write only here.
        Check(Close(descriptor), "write", path);
    }

    public long? GetSize(string path) => new FileInfo(path) is { Exists: true } file ? file.Length : null;

    public bool TryRename(string from, string to)
    {
        var isRenamed = Rename(from, to) == 0;
        return isRenamed || Marshal.GetLastPInvokeError() == SystemErrors.NoSuchFile ? isRenamed : throw CreateError("create", to);
    }

    public void CreateDirectory(string path)
    {
        if (MakeDirectory(path, DirectoryMode) != 0 && Marshal.GetLastPInvokeError() != SystemErrors.FileExists)
            throw CreateError("create", path);
    }

    public void Delete(string path)
    {
        if (Unlink(path) != 0 && Marshal.GetLastPInvokeError() != SystemErrors.NoSuchFile)
            throw CreateError("delete", path);
    }

    public IReadOnlyList<string> ListFiles(string directory) => Directory.Exists(directory) ? Directory.GetFiles(directory) : [];

    // Since Linux 5.8, syncfs reports the writes that have failed after its descriptor was opened.
    public IDiskSync BeginWrites() => new DiskSync(this, root, CanSyncWhole ? OpenForSync(root) : null);

    private static SafeFileHandle OpenForSync(string path) => new(Check(Open(path, ReadOnly, 0), "open", path), ownsHandle: true);

    private static int Check(int result, string action, string path) => result >= 0 ? result : throw CreateError(action, path);

    private static int CheckProgress(int result, string action, string path) =>
        result < 0 && Marshal.GetLastPInvokeError() == SystemErrors.Interrupted ? 0 : Check(result, action, path);

    /// <summary>The text begins in lower case, as in the errors of Kubo.</summary>
    private static IOException CreateError(string action, string path)
    {
        var number = Marshal.GetLastPInvokeError();
        var text = Marshal.GetPInvokeErrorMessage(number);
        return new($"cannot {action} {path}: {char.ToLowerInvariant(text[0])}{text[1..]}", number);
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Open(string path, int flags, UnixFileMode mode);

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint ReadSome(int descriptor, Span<byte> buffer, nint length);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint WriteSome(int descriptor, ReadOnlySpan<byte> data, nint length);

    [LibraryImport("libc", EntryPoint = "close", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Close(int descriptor);

    [LibraryImport("libc", EntryPoint = "rename", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Rename(string from, string to);

    [LibraryImport("libc", EntryPoint = "mkdir", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int MakeDirectory(string path, UnixFileMode mode);

    [LibraryImport("libc", EntryPoint = "unlink", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Unlink(string path);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SyncFile(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "sync_file_range")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SyncRange(int descriptor, long offset, long length, uint flags);

    [LibraryImport("libc", EntryPoint = "syncfs", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SyncFileSystem(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "statfs", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ReadFileSystem(string path, out FileSystemStatus status);

    /// <summary>The beginning of <c>struct statfs</c> on 64-bit Linux.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 120)]
    private readonly record struct FileSystemStatus(long Type);

    private sealed class DiskSync(LinuxBlockDisk disk, string root, SafeFileHandle? fileSystem) : IDiskSync
    {
        public async Task SyncAsync(IReadOnlyCollection<string> files, IReadOnlyCollection<string> directories)
        {
            if (fileSystem is not null && files.Count + directories.Count >= disk.MinPathsOfWholeSync)
            {
                await disk.RunAsync(() => Check(SyncFileSystem(fileSystem), "sync", root));
                return;
            }

            var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentSyncs };
            await Parallel.ForEachAsync(files.Concat(directories), options, (path, _) => new(disk.RunAsync(() => Sync(path))));
        }

        public void Dispose() => fileSystem?.Dispose();

        private static void Sync(string path)
        {
            using var file = OpenForSync(path);
            Check(SyncFile(file), "sync", path);
        }
    }
}
