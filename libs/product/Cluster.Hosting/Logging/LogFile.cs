using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Hosting.Logging;

/// <summary>A log file that other processes may write to or truncate at any time.</summary>
public static partial class LogFile
{
    private const int SetStatusFlags = 4;
    private const int AppendFlag = 0x400;

    /// <summary>Opens or creates a file so that each write goes to its current end.</summary>
    public static FileStream Open(string path)
    {
        var file = new FileStream(path, new FileStreamOptions
        {
            Mode = FileMode.Append,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite,
            BufferSize = 0,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.OtherRead,
        });

        // FileMode.Append seeks only once, and then writes at offsets that it counts itself. With O_APPEND, Linux ignores those.
        if (Control(file.SafeFileHandle, SetStatusFlags, AppendFlag) == 0)
            return file;
        var reason = Marshal.GetLastPInvokeErrorMessage();
        file.Dispose();
        throw new IOException($"cannot append to {path}: {reason}");
    }

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Control(SafeFileHandle file, int command, int argument);
}
