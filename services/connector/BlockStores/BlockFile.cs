using System.Buffers;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Connector.BlockStores;

/// <summary>The outcome of reading the file of a block.</summary>
internal enum BlockFileState
{
    /// <summary>The file says nothing certain about the block. It is too large, or its error need not mean damage.</summary>
    Unknown,

    Read,

    /// <summary>There is no such file.</summary>
    Absent,

    /// <summary>The disk or the file system has reported damage.</summary>
    Unreadable,
}

/// <summary>The bytes of a block's file. They are read with the C library, because .NET has no <c>O_DIRECT</c>.</summary>
/// <param name="State">The outcome.</param>
/// <param name="Data">The bytes, if they were read.</param>
internal readonly partial record struct BlockFile(BlockFileState State, ArraySegment<byte> Data = default)
{
    private const int MaxBytes = 8 << 20;

    /// <summary>A direct read needs its address and its length to be multiples of the disk's sector, which is at most this large.</summary>
    private const int Alignment = 4096;

    private const int NonBlocking = 0x800;
    private const int CloseOnExec = 0x80000;
    private const int FromEnd = 2;
    private const int DontNeed = 4;

    private const int NoSuchFile = 2;
    private const int Interrupted = 4;
    private const int InputOutputError = 5;
    private const int InvalidArgument = 22;

    // These are ENODATA for a bad sector, and EBADMSG and EUCLEAN for a damaged file system.
    private const int MediumError = 61;
    private const int BadChecksum = 74;
    private const int NeedsCleaning = 117;

    /// <summary>The value of <c>O_DIRECT</c>; 0 on a processor for which it is unknown here.</summary>
    private static readonly int Direct = RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => 0x4000,
        Architecture.Arm64 => 0x10000,
        _ => 0,
    };

    /// <summary>Reads a file into an array of exactly its size.</summary>
    public static BlockFile ReadOwned(string path, Func<int, byte[]>? allocate = null) =>
        Read(path, flags: 0, allocate ?? (static length => GC.AllocateUninitializedArray<byte>(length)));

    /// <summary>Reads a file into a pooled array, which the caller should <see cref="Release"/>.</summary>
    /// <param name="path">The file.</param>
    /// <param name="fromDisk">Whether to pass by the page cache, if the file system can do that.</param>
    public static BlockFile ReadPooled(string path, bool fromDisk = false) => Read(path, fromDisk ? Direct : 0, RentArray);

    /// <summary>Drops a file from the page cache, so that the next read gets the bytes of the disk.</summary>
    public static void Evict(string path)
    {
        using var file = Open(path, flags: 0, out var error);
        if (error == 0)
            _ = Advise((int)file.DangerousGetHandle(), 0, 0, DontNeed);
    }

    /// <summary>Returns the array of <see cref="ReadPooled"/> to its pool.</summary>
    public void Release()
    {
        if (Data.Array is { } array)
            ArrayPool<byte>.Shared.Return(array);
    }

    private static byte[] RentArray(int length) => ArrayPool<byte>.Shared.Rent(length);

    private static BlockFile Read(string path, int flags, Func<int, byte[]> allocate)
    {
        var error = TryRead(path, flags, allocate, out var result);
        return error switch
        {
            0 => result,
            InvalidArgument when flags != 0 => Read(path, flags: 0, allocate),
            Interrupted => Read(path, flags, allocate),
            NoSuchFile => new(BlockFileState.Absent),
            InputOutputError or MediumError or BadChecksum or NeedsCleaning => new(BlockFileState.Unreadable),
            _ => default,
        };
    }

    /// <returns>The number of the error, or 0.</returns>
    private static unsafe int TryRead(string path, int flags, Func<int, byte[]> allocate, out BlockFile result)
    {
        result = default;
        using var file = Open(path, flags, out var error);
        if (error != 0)
            return error;
        var descriptor = (int)file.DangerousGetHandle();
        var end = Seek(descriptor, 0, FromEnd);
        if (end is < 0 or > MaxBytes)
            return 0;

        var length = (int)end;
        var unit = flags == 0 ? 1 : Alignment;
        var wanted = (length + unit - 1) / unit * unit;
        var array = allocate(wanted + unit - 1);
        fixed (byte* memory = array)
        {
            var start = (int)(-(nint)memory & (unit - 1));
            for (var done = 0; done < length;)
            {
                // A file that has shrunk meanwhile ends early.
                var count = (int)ReadAt(descriptor, memory + start + done, (nuint)(wanted - done), done);
                if (count <= 0)
                    return count < 0 ? Marshal.GetLastPInvokeError() : 0;
                done += count;
            }

            result = new(BlockFileState.Read, new(array, start, length));
            return 0;
        }
    }

    private static SafeFileHandle Open(string path, int flags, out int error)
    {
        var descriptor = OpenFile(path, flags | NonBlocking | CloseOnExec);
        error = descriptor < 0 ? Marshal.GetLastPInvokeError() : 0;
        return new(descriptor, ownsHandle: descriptor >= 0);
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int OpenFile(string path, int flags);

    [LibraryImport("libc", EntryPoint = "lseek")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Seek(int descriptor, nint offset, int whence);

    [LibraryImport("libc", EntryPoint = "pread", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static unsafe partial nint ReadAt(int descriptor, byte* buffer, nuint count, nint offset);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Advise(int descriptor, nint offset, nint length, int advice);
}
