using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Gateway.Content.Holders;

/// <summary>
/// A connection to the gateway of another peer's IPFS daemon, through the consensus services of both peers. One read and one write may run
/// at the same time. Cancelling either ends the connection.
/// </summary>
internal sealed class TunnelStream(AsyncDuplexStreamingCall<HttpData, TunnelChunk> call, ByteString peer) : Stream
{
    private TunnelChunk _received = new();
    private ByteString _unsentPeer = peer;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            while (_received.IsEmpty && await call.ResponseStream.MoveNext(cancellationToken))
                _received = call.ResponseStream.Current;
        }
        catch (RpcException error)
        {
            throw new IOException(error.Status.Detail, error);
        }

        return _received.MoveTo(buffer.Span);
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var message = new HttpData { Peer = _unsentPeer, Data = ByteString.CopyFrom(buffer.Span) };
        _unsentPeer = ByteString.Empty;
        try
        {
            await call.RequestStream.WriteAsync(message, cancellationToken);
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException)
        {
            throw new IOException((error as RpcException)?.Status.Detail ?? "the connection has ended", error);
        }
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            call.Dispose();
        base.Dispose(disposing);
    }
}
