using System.Runtime.InteropServices;

namespace Cluster.CommandLine.Platform;

/// <summary>Keeps the terminal from showing what is typed, until it is disposed.</summary>
public sealed class HiddenTyping : IDisposable
{
    private const int Now = 0;
    private const byte Echo = 0x8;

    // This is more than the structure termios takes on any system.
    private readonly byte[] _original = new byte[256];
    private readonly PosixSignalRegistration? _continued;
    private readonly TextReader _input;

    /// <exception cref="IOException">The terminal cannot be set.</exception>
    public HiddenTyping(TextReader input)
    {
        _input = input;
        if (OperatingSystem.IsWindows())
            return;
        if (UnixCalls.GetTerminalSettings(StandardStream.InputDescriptor, _original) != 0 || !TryHide())
            throw new IOException("the terminal cannot hide what is typed, so give it through a pipe");

        // The shell has put its own settings back after Ctrl-Z.
        _continued = PosixSignalRegistration.Create(PosixSignal.SIGCONT, _ => TryHide());
    }

    /// <summary>Returns the next character, or -1 at the end of the input.</summary>
    public int Read() => OperatingSystem.IsWindows() ? Console.ReadKey(intercept: true).KeyChar : _input.Read();

    public void Dispose()
    {
        if (_continued is null)
            return;
        _continued.Dispose();
        _ = UnixCalls.SetTerminalSettings(StandardStream.InputDescriptor, Now, _original);
    }

    private bool TryHide()
    {
        // The local flags are the fourth field. Fields have 64 bits on macOS, and 32 on Linux.
        byte[] settings = [.. _original];
        settings[3 * (OperatingSystem.IsMacOS() ? sizeof(ulong) : sizeof(uint))] &= unchecked((byte)~Echo);
        return UnixCalls.SetTerminalSettings(StandardStream.InputDescriptor, Now, settings) == 0;
    }
}
