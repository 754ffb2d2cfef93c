using System.Runtime.InteropServices;

namespace Cluster.Connector.Space;

/// <summary>The bytes and inodes of a file system. One that creates inodes as it needs them, such as Btrfs, reports none at all.</summary>
internal readonly partial record struct DiskSpace(ulong Bytes, ulong FreeBytes, ulong Inodes, ulong FreeInodes)
{
    // A block takes one inode, and this is the size of the largest usual block.
    private const ulong BytesPerInode = 1 << 20;

    // On a disk without any space, Kubo cannot even remove a pin. The reserve also takes what arrives between two measurements.
    private const ulong ReservedBytes = 512 << 20;
    private const ulong ReservedInodes = 16_384;

    // The reserve of a small disk is one part in so many.
    private const ulong ReserveDivisor = 10;

    // ST_RDONLY
    private const ulong ReadOnlyFlag = 1;

    /// <summary>Whether this process sees the file system as read-only.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The free bytes that blocks must not use.</summary>
    public ulong Reserve => Math.Min(ReservedBytes, Bytes / ReserveDivisor);

    /// <summary>Measures the file system of a directory. Returns null if that fails, or if it states no size.</summary>
    public static DiskSpace? Read(string folder) => ReadStatus(folder, out var status) == 0 && status.Blocks > 0
        ? new(status.Blocks * status.BlockSize, status.AvailableBlocks * status.BlockSize, status.Inodes, status.AvailableInodes)
        {
            IsReadOnly = (status.Flags & ReadOnlyFlag) != 0,
        }
        : null;

    /// <summary>Returns the bytes of blocks that fit at most without using the reserve.</summary>
    public ulong GetRoom(bool hasFilePerBlock)
    {
        var bytes = GetUsable(FreeBytes, Bytes, ReservedBytes);
        var inodes = GetUsable(FreeInodes, Inodes, ReservedInodes);
        return hasFilePerBlock && Inodes > 0 && inodes <= bytes / BytesPerInode ? inodes * BytesPerInode : bytes;
    }

    private static ulong GetUsable(ulong free, ulong all, ulong reserve) => free - Math.Min(free, Math.Min(reserve, all / ReserveDivisor));

    [LibraryImport("libc", EntryPoint = "statvfs", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int ReadStatus(string path, out Status status);

    /// <summary>The beginning of <c>struct statvfs</c> on 64-bit Linux.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 112)]
    private readonly record struct Status(
        ulong TransferSize, ulong BlockSize, ulong Blocks, ulong FreeBlocks, ulong AvailableBlocks,
        ulong Inodes, ulong FreeInodes, ulong AvailableInodes, ulong Id, ulong Flags);
}
