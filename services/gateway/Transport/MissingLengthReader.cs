using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;

namespace Cluster.Gateway.Transport;

/// <summary>
/// The input of a connection, with <c>Content-Length: 0</c> added to HTTP/1.0 requests without a length. Kestrel rejects such a POST,
/// which nginx sends by default. From the first other request on, the input passes unread. Not thread-safe.
/// </summary>
internal sealed class MissingLengthReader(PipeReader input, int maxHeadBytes) : PipeReader
{
    private State _state;
    private ReadOnlySequence<byte> _buffer;

    private enum State
    {
        AwaitingHead,
        ServingHead,
        Passing,
    }

    /// <summary>Wraps the input of each connection.</summary>
    public static ConnectionDelegate Watch(ConnectionDelegate next, int maxHeadBytes) => connection =>
    {
        var reader = new MissingLengthReader(connection.Transport.Input, maxHeadBytes);
        connection.Transport = new DuplexPipe(reader, connection.Transport.Output);
        return next(connection);
    };

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) => _state switch
    {
        State.Passing => input.ReadAsync(cancellationToken),
        State.ServingHead => new(new ReadResult(_buffer, isCanceled: false, isCompleted: false)),
        _ => ReadHeadAsync(cancellationToken),
    };

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return _state == State.Passing && input.TryRead(out result);
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (_state == State.Passing)
            input.AdvanceTo(consumed, examined);
        else if (_state == State.AwaitingHead)
            input.AdvanceTo(_buffer.Start, _buffer.End);
        else if ((_buffer = _buffer.Slice(consumed)).IsEmpty)
            _state = State.AwaitingHead;
    }

    public override void CancelPendingRead() => input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => input.Complete(exception);

    /// <summary>
    /// Returns the state for the start of a request, and the length of a head that lacks the header, without its empty line.
    /// </summary>
    private static (State State, long Length) Inspect(ReadOnlySequence<byte> data)
    {
        var reader = new SequenceReader<byte>(data);
        if (reader.TryPeek(out byte first) && !char.IsAsciiLetterUpper((char)first))
            return (State.Passing, 0);
        for (long start = 0; reader.TryReadTo(out ReadOnlySpan<byte> line, (byte)'\n'); start = reader.Consumed)
        {
            if (line is [(byte)'\r'])
                return (State.ServingHead, start);
            ReadOnlySpan<byte> name = line[..Math.Max(line.IndexOf((byte)':'), 0)];
            bool passes = start == 0
                ? !line.EndsWith(" HTTP/1.0\r"u8)
                : name.IsEmpty || Ascii.EqualsIgnoreCase(name, "Content-Length"u8) || Ascii.EqualsIgnoreCase(name, "Transfer-Encoding"u8);
            if (passes)
                return (State.Passing, 0);
        }

        return (State.AwaitingHead, 0);
    }

    private async ValueTask<ReadResult> ReadHeadAsync(CancellationToken cancellationToken)
    {
        ReadResult read = await input.ReadAsync(cancellationToken);
        (_state, long length) = Inspect(read.Buffer);
        if (_state == State.ServingHead)
        {
            byte[] head = [.. read.Buffer.Slice(0, length).ToArray(), .. "Content-Length: 0\r\n\r\n"u8];
            _buffer = new ReadOnlySequence<byte>(head);
            input.AdvanceTo(read.Buffer.GetPosition(length + 2));
            return new ReadResult(_buffer, read.IsCanceled, isCompleted: false);
        }

        if (read.IsCompleted || read.Buffer.Length > maxHeadBytes)
            _state = State.Passing;
        if (_state == State.Passing)
            return read;

        // One byte starts Kestrel's timeout for the head, and is too little to be consumed.
        _buffer = read.Buffer;
        return new ReadResult(_buffer.Slice(0, Math.Min(1, _buffer.Length)), read.IsCanceled, isCompleted: false);
    }
}
