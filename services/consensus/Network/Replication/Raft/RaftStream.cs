using Libp2p;
using Libp2p.Transfers;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Limits the requests of the Raft library, which has only one total timeout for all of them. A request that carries the log ends when
/// the other member is silent or stuck. Any other request keeps a short deadline, because an election waits for every member's response.
/// Requests and responses alternate, so only one read or write runs at a time.
/// </summary>
internal sealed class RaftStream : Stream
{
    /// <summary>The first byte of a request with entries or a heartbeat, in the library's wire format.</summary>
    internal const byte AppendEntries = 4;

    /// <summary>The first byte of a request that announces a pinset.</summary>
    internal const byte InstallSnapshot = 5;

    private readonly PeerStream _stream;
    private readonly TimeSpan _voteTimeout;
    private readonly RaftProgress _progress;
    private readonly TransferWatch _watch;
    private readonly ITimer _voteTimer;
    private bool _isInRequest;

    public RaftStream(PeerStream stream, TimeSpan voteTimeout, RaftProgress progress, TimeProvider timeProvider)
    {
        (_stream, _voteTimeout, _progress) = (stream, voteTimeout, progress);
        stream.Class = TrafficClass.Control;
        _watch = stream.Watch(CancellationToken.None);
        _watch.Suspend();
        _watch.Token.UnsafeRegister(Reset, stream);
        _voteTimer = timeProvider.CreateTimer(Reset, stream, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        static void Reset(object? state) => ((PeerStream)state!).Reset();
    }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        // A member that waits for the next request waits for no particular peer.
        if (!_stream.IsInbound || _isInRequest)
            _watch.Resume();
        var length = await _stream.AsStream().ReadAsync(buffer, cancellationToken);
        _watch.Suspend();
        _progress.Add(length);
        if (_stream.IsInbound)
            BeginRequest(buffer.Span[..length]);
        else
            EndRequest();
        return length;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_stream.IsInbound)
            EndRequest();
        else
            BeginRequest(buffer.Span);
        _watch.Resume();
        await _stream.Output.WriteAsync(buffer, cancellationToken);
        _watch.Suspend();
        _progress.Add(buffer.Length);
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
        {
            _watch.Dispose();
            _voteTimer.Dispose();
        }

        base.Dispose(disposing);
    }

    private void BeginRequest(ReadOnlySpan<byte> start)
    {
        if (_isInRequest || start.IsEmpty)
            return;
        _isInRequest = true;
        if (start[0] is not (AppendEntries or InstallSnapshot))
            _voteTimer.Change(_voteTimeout, Timeout.InfiniteTimeSpan);
    }

    private void EndRequest()
    {
        _isInRequest = false;
        _voteTimer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }
}
