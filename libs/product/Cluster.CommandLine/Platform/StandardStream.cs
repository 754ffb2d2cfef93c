using System.Buffers;
using System.Text;

namespace Cluster.CommandLine.Platform;

/// <summary>
/// Standard input, output or error. On Unix, the streams of .NET's console switch the terminal to application mode and leave it so, replace
/// its line editing, and hide that a pipe has lost its reader. This stream uses the descriptor directly, and never closes it.
/// Output that the caller has closed is dropped, as in v1.1.6, while a closed input is an error and must not pass for an empty one.
/// </summary>
public sealed class StandardStream : Stream
{
    internal const int InputDescriptor = 0;
    internal const int OutputDescriptor = 1;
    private const int ErrorDescriptor = 2;

    private readonly int _descriptor;
    private readonly bool _isClosed;
    private readonly Stream? _windows;
    private readonly Action? _onBrokenPipe;

    private StandardStream(int descriptor, Action? onBrokenPipe)
    {
        (_descriptor, _onBrokenPipe) = (descriptor, onBrokenPipe);
        _isClosed = !OperatingSystem.IsWindows() && !UnixCalls.IsInherited(descriptor);
        _windows = !OperatingSystem.IsWindows() ? null : descriptor switch
        {
            InputDescriptor => Console.OpenStandardInput(),
            OutputDescriptor => WindowsConsole.OpenPipe() ?? Console.OpenStandardOutput(),
            _ => Console.OpenStandardError(),
        };
    }

    public override bool CanRead => _descriptor == InputDescriptor;

    public override bool CanSeek => false;

    public override bool CanWrite => !CanRead;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    internal static Encoding Utf8 { get; } = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);

    public static StandardStream OpenInput() => new(InputDescriptor, null);

    /// <summary>Opens standard output. Once its reader has gone, each write is dropped and calls <paramref name="onBrokenPipe"/>.</summary>
    public static StandardStream OpenOutput(Action? onBrokenPipe = null) => new(OutputDescriptor, onBrokenPipe);

    /// <summary>Opens standard error in the same way as <see cref="OpenOutput"/>.</summary>
    public static StandardStream OpenError(Action? onBrokenPipe = null) => new(ErrorDescriptor, onBrokenPipe);

    /// <summary>Makes <see cref="Console.Out"/> and <see cref="Console.Error"/> write through this class.</summary>
    public static void ReplaceConsoleWriters()
    {
        Console.SetOut(new StreamWriter(OpenOutput(), Utf8) { AutoFlush = true });
        Console.SetError(new StreamWriter(OpenError(), Utf8) { AutoFlush = true });
    }

    public override int Read(Span<byte> buffer) =>
        _isClosed ? throw new IOException("standard input is closed") : _windows?.Read(buffer) ?? UnixCalls.Read(_descriptor, buffer);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    /// <summary>The system call cannot be cancelled, so a cancelled read is left behind with a buffer of its own.</summary>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var own = ArrayPool<byte>.Shared.Rent(buffer.Length);
        var count = await Task.Run(() => Read(own, 0, buffer.Length), cancellationToken).WaitAsync(cancellationToken);
        own.AsSpan(0, count).CopyTo(buffer.Span);
        ArrayPool<byte>.Shared.Return(own);
        return count;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        if (_isClosed)
            return;
        try
        {
            if (_windows is null)
                UnixCalls.Write(_descriptor, buffer);
            else
                _windows.Write(buffer);
        }
        catch (IOException error) when (_windows is null ? error.HResult == UnixCalls.BrokenPipe : WindowsConsole.IsBrokenPipe(error))
        {
            _onBrokenPipe?.Invoke();
        }
        catch (IOException) when (_descriptor == ErrorDescriptor)
        {
            // There is no other place to report that, and a lost note must not fail the work.
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _windows?.Dispose();
        base.Dispose(disposing);
    }
}
