using System.Net.Sockets;

namespace KuboRpc.Http;

/// <summary>Tells whether the IPFS daemon has refused a request while its body was being sent.</summary>
internal sealed class EarlyRefusal
{
    private volatile bool _arrived;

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
    private static ReadOnlySpan<byte> Success => "HTTP/1.1 200"u8;

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (refusal.HasArrived || IsRefused())
            return;
        try
        {
            await base.WriteAsync(buffer, cancellationToken);
        }
        catch (IOException) when (Socket.Available > 0)
        {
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
