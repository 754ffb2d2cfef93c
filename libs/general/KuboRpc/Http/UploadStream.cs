using System.Net.Sockets;

namespace KuboRpc.Http;

/// <summary>Tells whether the IPFS daemon has refused a request while its body was being sent.</summary>
internal sealed class EarlyRefusal
{
    private volatile bool _arrived;

    /// <summary>
    /// Whether the body is sent only after the IPFS daemon has begun to read it. The response is then read while the body is sent, so a
    /// refusal or a broken connection is noticed without a write.
    /// </summary>
    public bool AwaitsContinue { get; init; }

    public bool HasArrived
    {
        get => _arrived;
        set => _arrived = value;
    }
}

/// <summary>
/// The connection of a request with a long body. An IPFS daemon that cannot go on (a full disk, for example) responds before the body has ended, and closes
/// the connection. <see cref="HttpClient"/> would report the broken connection, and not read the response. So from then on the body is dropped here.
/// </summary>
internal sealed class UploadStream(Socket socket, EarlyRefusal refusal) : NetworkStream(socket, ownsSocket: true)
{
    private bool _isAnswered;

    private static ReadOnlySpan<byte> Success => "HTTP/1.1 200"u8;

    private static ReadOnlySpan<byte> Continue => "HTTP/1.1 100"u8;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        refusal.AwaitsContinue && !_isAnswered && !buffer.IsEmpty
            ? ReadStatusAsync(buffer, cancellationToken)
            : base.ReadAsync(buffer, cancellationToken);

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (refusal.HasArrived || (!refusal.AwaitsContinue && IsRefused()))
            return;
        try
        {
            await base.WriteAsync(buffer, cancellationToken);
        }
        catch (IOException) when (refusal.AwaitsContinue || Socket.Available > 0)
        {
            refusal.HasArrived = true;
        }
    }

    private async ValueTask<int> ReadStatusAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var read = 0;
        try
        {
            read = await base.ReadAsync(buffer, cancellationToken);
            return read;
        }
        finally
        {
            _isAnswered = !buffer.Span[..read].StartsWith(Continue);
            if (_isAnswered && !buffer.Span[..read].StartsWith(Success))
                refusal.HasArrived = true;
        }
    }

    /// <summary>A response with status 200 is none: <c>block/put</c> acknowledges blocks while others are sent.</summary>
    private bool IsRefused()
    {
        if (Socket.Available < Success.Length)
            return false;
        Span<byte> start = stackalloc byte[Success.Length];
        return refusal.HasArrived = Socket.Receive(start, SocketFlags.Peek) == start.Length && !start.SequenceEqual(Success);
    }
}
