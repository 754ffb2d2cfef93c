using System.Runtime.InteropServices;

[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]

namespace Cluster.Ctl.Platform;

/// <summary>The functions of the C library that .NET does not offer, for Linux and macOS. None of them may be called on Windows.</summary>
internal static partial class CLibrary
{
    private const string Library = "libc";
    private const int CurrentFolder = -100;
    private const int NoFollow = 0x100;
    private const uint TypeOwnerAndSize = 0x1 | 0x8 | 0x200;

    /// <summary>Returns the mode, the size and the owner of a file; null if the call has failed.</summary>
    public static (int Mode, long Size, uint Owner)? ReadStatus(string path, bool followLinks)
    {
        // Unlike stat, statx has the same structure on all architectures of Linux.
        if (!OperatingSystem.IsMacOS())
        {
            var isRead = Statx(CurrentFolder, path, followLinks ? 0 : NoFollow, TypeOwnerAndSize, out var file) == 0;
            return isRead ? (file.Mode, file.Size, file.Owner) : null;
        }

        return ReadMacStatus(path, followLinks, out var status) == 0 ? (status.Mode, status.Size, status.Owner) : null;
    }

    /// <summary>Renames a file to a path that need not be UTF-8.</summary>
    public static bool TryRename(string path, byte[] newPath) => Rename(path, [.. newPath, 0]) == 0;

    /// <summary>Creates a symbolic link whose target need not be UTF-8.</summary>
    /// <exception cref="IOException">The system has refused.</exception>
    public static void CreateLink(string path, byte[] target)
    {
        if (Symlink([.. target, 0], path) == 0)
            return;
        var error = Marshal.GetLastPInvokeError();
        throw new IOException($"cannot create the symbolic link '{path}': {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    [LibraryImport(Library, EntryPoint = "readlink", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint ReadLink(string path, [Out] byte[] target, nint size);

    [LibraryImport(Library, EntryPoint = "realpath", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial nint ResolvePath(string path, [Out] byte[] resolved);

    [LibraryImport(Library, EntryPoint = "geteuid")]
    public static partial uint GetUserId();

    [LibraryImport(Library, EntryPoint = "rename", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Rename(string path, [In] byte[] newPath);

    [LibraryImport(Library, EntryPoint = "symlink", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Symlink([In] byte[] target, string path);

    [LibraryImport(Library, EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int folder, string path, int flags, uint mask, out LinuxStatus status);

    [LibraryImport(Library, EntryPoint = "stat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Stat(string path, out MacStatus status);

    [LibraryImport(Library, EntryPoint = "lstat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int LinkStat(string path, out MacStatus status);

    [LibraryImport(Library, EntryPoint = "stat$INODE64", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatOnIntel(string path, out MacStatus status);

    [LibraryImport(Library, EntryPoint = "lstat$INODE64", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int LinkStatOnIntel(string path, out MacStatus status);

    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct LinuxStatus
    {
        [FieldOffset(16)]
        public uint Links;

        [FieldOffset(20)]
        public uint Owner;

        [FieldOffset(28)]
        public ushort Mode;

        [FieldOffset(32)]
        public ulong Inode;

        [FieldOffset(40)]
        public long Size;

        [FieldOffset(96)]
        public Mirroring.FileTime Changed;

        [FieldOffset(112)]
        public Mirroring.FileTime Modified;
    }

    [StructLayout(LayoutKind.Explicit, Size = 144)]
    private struct MacStatus
    {
        [FieldOffset(4)]
        public ushort Mode;

        [FieldOffset(6)]
        public ushort Links;

        [FieldOffset(8)]
        public ulong Inode;

        [FieldOffset(16)]
        public uint Owner;

        [FieldOffset(48)]
        public Mirroring.FileTime Modified;

        [FieldOffset(64)]
        public Mirroring.FileTime Changed;

        [FieldOffset(96)]
        public long Size;
    }
}
