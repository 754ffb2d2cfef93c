using System.Runtime.InteropServices;

[assembly: DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]

namespace Cluster.CommandLine.Platform;

/// <summary>The calls for standard streams and signals on Linux and macOS. None of them may be made on Windows.</summary>
internal static partial class UnixCalls
{
    /// <summary>The code EPIPE, which is the HResult of the <see cref="IOException"/> of a write without a reader.</summary>
    public const int BrokenPipe = 32;

    private const string Library = "libc";
    private const int Interrupted = 4;
    private const short Readable = 0x1;
    private const short Writable = 0x4;

    private static int WouldBlock => OperatingSystem.IsMacOS() ? 35 : 11;

    public static int Read(int descriptor, Span<byte> buffer)
    {
        nint count;
        while ((count = ReadSome(descriptor, buffer, buffer.Length)) < 0)
            WaitOrThrow(descriptor, Readable);
        return (int)count;
    }

    public static void Write(int descriptor, ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (WriteSome(descriptor, bytes, bytes.Length) is >= 0 and var count)
                bytes = bytes[(int)count..];
            else
                WaitOrThrow(descriptor, Writable);
        }
    }

    /// <summary>
    /// Returns whether the process has inherited a descriptor. If the shell has closed it, the runtime may have reused its number. Such a
    /// descriptor is marked to be closed on exec, which an inherited one cannot be.
    /// </summary>
    public static bool IsInherited(int descriptor)
    {
        const int GetFlags = 1, CloseOnExec = 1;
        return ControlFile(descriptor, GetFlags) is >= 0 and var flags && (flags & CloseOnExec) == 0;
    }

    /// <summary>Returns the columns of a terminal; 0 if they are unknown.</summary>
    public static unsafe int GetColumns(int descriptor)
    {
        // The function is variadic. Most systems take the pointer from the third register, but Apple's ARM takes it from the stack.
        var size = stackalloc ushort[4];
        var request = OperatingSystem.IsMacOS() ? 0x40087468u : 0x5413u;
        return Control(descriptor, request, size, 0, 0, 0, 0, 0, size) == 0 ? size[1] : 0;
    }

    /// <summary>Ends the process by a signal. It returns only in the first process of a container, which the kernel protects.</summary>
    public static void Die(int signal)
    {
        const nint DefaultAction = 0;
        _ = SetSignalAction(signal, DefaultAction);
        _ = Raise(signal);
    }

    [LibraryImport(Library, EntryPoint = "tcgetattr")]
    public static partial int GetTerminalSettings(int descriptor, [Out] byte[] settings);

    [LibraryImport(Library, EntryPoint = "tcsetattr")]
    public static partial int SetTerminalSettings(int descriptor, int when, [In] byte[] settings);

    /// <summary>Another program, such as Node.js or ssh, may have made a shared descriptor non-blocking.</summary>
    private static void WaitOrThrow(int descriptor, short events)
    {
        var error = Marshal.GetLastPInvokeError();
        var request = new PollRequest(descriptor, events, 0);
        if (error == WouldBlock)
            _ = Poll(ref request, 1, Timeout.Infinite);
        else if (error != Interrupted)
            throw new IOException(Marshal.GetPInvokeErrorMessage(error), error);
    }

    [LibraryImport(Library, EntryPoint = "read", SetLastError = true)]
    private static partial nint ReadSome(int descriptor, Span<byte> buffer, nint count);

    [LibraryImport(Library, EntryPoint = "write", SetLastError = true)]
    private static partial nint WriteSome(int descriptor, ReadOnlySpan<byte> bytes, nint count);

    [LibraryImport(Library, EntryPoint = "fcntl")]
    private static partial int ControlFile(int descriptor, int command);

    [LibraryImport(Library, EntryPoint = "poll")]
    private static partial int Poll(ref PollRequest request, nuint count, int timeout);

    [LibraryImport(Library, EntryPoint = "ioctl")]
    private static unsafe partial int Control(
        int descriptor, nuint request, ushort* inRegister, nint fourth, nint fifth, nint sixth, nint seventh, nint eighth, ushort* onStack);

    [LibraryImport(Library, EntryPoint = "signal")]
    private static partial nint SetSignalAction(int signal, nint action);

    [LibraryImport(Library, EntryPoint = "raise")]
    private static partial int Raise(int signal);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct PollRequest(int Descriptor, short Events, short ReturnedEvents);
}
