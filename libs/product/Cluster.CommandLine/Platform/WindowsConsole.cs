using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Cluster.CommandLine.Platform;

/// <summary>Makes a Windows console show UTF-8 while the program runs. The code page belongs to the window, so it is put back.</summary>
internal sealed partial class WindowsConsole : IDisposable
{
    private const string Library = "kernel32";
    private const uint Utf8CodePage = 65001;
    private const int StandardOutput = -11;

    private readonly uint _codePage = GetConsoleOutputCP();

    // These calls fail only if the process has no console, and then no text is shown that could be garbled.
    public WindowsConsole() => _ = SetConsoleOutputCP(Utf8CodePage);

    /// <summary>Opens standard output as a stream that fails when its reader has gone; null unless it is a pipe or a device.</summary>
    public static Stream? OpenPipe()
    {
        using var handle = new SafeFileHandle(GetStdHandle(StandardOutput), ownsHandle: false);
        if (handle.IsInvalid || !Console.IsOutputRedirected)
            return null;
        var output = new FileStream(new SafeFileHandle(handle.DangerousGetHandle(), ownsHandle: false), FileAccess.Write, bufferSize: 0);

        // In a file this stream would keep a position of its own, and overwrite what ">>" or standard error has put there.
        return output.CanSeek ? null : output;
    }

    /// <summary>Returns whether an error is ERROR_BROKEN_PIPE, ERROR_NO_DATA or ERROR_PIPE_NOT_CONNECTED.</summary>
    public static bool IsBrokenPipe(IOException error) => (uint)error.HResult is 0x8007006D or 0x800700E8 or 0x800700E9;

    public void Dispose() => _ = SetConsoleOutputCP(_codePage);

    [LibraryImport(Library)]
    private static partial uint GetConsoleOutputCP();

    [LibraryImport(Library)]
    private static partial int SetConsoleOutputCP(uint codePage);

    [LibraryImport(Library)]
    private static partial nint GetStdHandle(int number);
}
