using System.Runtime.InteropServices;
using Cluster.Ctl.Mirroring;

namespace Cluster.Ctl.Platform;

// The changes of files that .NET makes less exactly, or not for symbolic links.
internal static partial class CLibrary
{
    /// <summary>Sets the time of the last modification to the nanosecond, without following a link.</summary>
    /// <exception cref="IOException">The system has refused.</exception>
    public static void SetModified(string path, FileTime time)
    {
        var isMac = OperatingSystem.IsMacOS();
        nint keepsAccessTime = isMac ? -2 : (1 << 30) - 2;
        nint[] times = [0, keepsAccessTime, nint.CreateSaturating(time.Seconds), (nint)time.Nanoseconds];
        ThrowIfFailed(SetTimes(isMac ? -2 : CurrentFolder, path, times, isMac ? 0x20 : NoFollow));
    }

    /// <summary>Renames a file or a link, in place of one that has the new path.</summary>
    /// <exception cref="IOException">The system has refused.</exception>
    public static void Replace(string path, string newPath) => ThrowIfFailed(RenameText(path, newPath));

    private static void ThrowIfFailed(int result)
    {
        if (result != 0 && Marshal.GetLastPInvokeError() is var error)
            throw new IOException(Commands.FileStatus.GetErrorText(), error);
    }

    [LibraryImport(Library, EntryPoint = "utimensat", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetTimes(int folder, string path, [In] nint[] times, int flags);

    [LibraryImport(Library, EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int RenameText(string path, string newPath);
}
