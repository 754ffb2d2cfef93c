using System.IO.Pipelines;
using Libp2p.Hosting;
using Libp2p.Muxing;
using Libp2p.Transfers;

namespace Libp2p;

/// <summary>
/// A stream to another peer with a negotiated protocol: a duplex pipe. Completing <see cref="Output"/> closes the write side; disposing
/// closes both directions gracefully; <see cref="Reset"/> ends them immediately.
/// </summary>
public sealed class PeerStream : IDuplexPipe, IAsyncDisposable
{
    private readonly YamuxStream _muxed;
    private readonly Action<PeerStream> _ended;
    private int _state;

    internal PeerStream(PeerConnection connection, YamuxStream muxed, string protocol, ProtocolTraffic traffic, bool confirmLater, Action<PeerStream> ended)
    {
        Connection = connection;
        _muxed = muxed;
        _ended = ended;
        Protocol = protocol;
        Input = new CountingReader(muxed, traffic, confirmLater ? protocol : null);
        Output = new CountingWriter(muxed.Output, traffic);
        Opened = connection.Time.GetUtcNow();
    }

    /// <summary>The connection it belongs to.</summary>
    public PeerConnection Connection { get; }

    /// <summary>The peer at the other end.</summary>
    public PeerId RemotePeer => Connection.RemotePeer;

    /// <summary>The agreed protocol.</summary>
    public string Protocol { get; }

    /// <summary>Whether the remote peer opened the stream.</summary>
    public bool IsInbound => _muxed.IsInbound;

    /// <summary>
    /// Cancelled when the stream is reset by either peer or its connection is lost, also after the remote peer has closed its write side
    /// and everything was read.
    /// </summary>
    public CancellationToken Aborted => _muxed.Aborted;

    /// <summary>Time at which the stream was opened.</summary>
    public DateTimeOffset Opened { get; }

    /// <summary>Received data. Reading throws <see cref="StreamResetException"/> or <see cref="ConnectionClosedException"/> after an error.</summary>
    public PipeReader Input { get; }

    /// <summary>Data to send. A flush waits while the remote peer does not read.</summary>
    public PipeWriter Output { get; }

    /// <summary>
    /// The rank of the data that this side sends, <see cref="TrafficClass.Waiting"/> by default. The first kilobyte is always
    /// <see cref="TrafficClass.Control"/>.
    /// </summary>
    public TrafficClass Class
    {
        get => _muxed.Class;
        set => _muxed.Class = value;
    }

    /// <summary>Keeps the receive window from growing, so that little data can wait here for a slow reader.</summary>
    internal void FixWindow() => _muxed.HasFixedWindow = true;

    /// <summary>A number that changes whenever the stream moves in either direction, for <see cref="TransferWatch.Follow"/>.</summary>
    public long Progress => _muxed.Progress;

    /// <summary>Starts a watch that follows the progress of this stream and the liveness of its connection.</summary>
    public TransferWatch Watch(CancellationToken cancellationToken)
    {
        var watch = new TransferWatch(Connection.Liveness, Connection.Time, cancellationToken);
        watch.Follow(Connection.Liveness, () => Progress);
        return watch;
    }

    /// <summary>The same as a <see cref="Stream"/>; disposing it disposes this.</summary>
    public Stream AsStream() => new PeerStreamAdapter(this);

    /// <summary>Sends buffered data and closes the write side.</summary>
    public ValueTask CloseWriteAsync() => Output.CompleteAsync();

    /// <summary>Ends both directions immediately. Does nothing on a closed stream.</summary>
    /// <param name="code">Reason for the remote peer, one of <see cref="StreamErrorCode"/> or an application's own.</param>
    public void Reset(uint code = StreamErrorCode.None)
    {
        _muxed.Reset(code);
        End();
    }

    /// <summary>
    /// Sends buffered data and closes both directions. Does not throw for errors of the remote peer. If that peer reads nothing for 10 s, or
    /// not everything within <see cref="YamuxOptions.CloseTimeout"/>, the stream is reset.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        if (Volatile.Read(ref _state) != 0) return;
        try
        {
            await Output.CompleteAsync();
        }
        catch
        {
            // A concurrent write is incomplete: reset, so that the remote peer does not take it for the whole.
            _muxed.Reset(StreamErrorCode.None);
            throw;
        }
        finally
        {
            await Input.CompleteAsync();
            End();
        }
    }

    /// <summary>Like <see cref="DisposeAsync"/>, without waiting for what is collected to go out.</summary>
    internal void Close()
    {
        if (Volatile.Read(ref _state) != 0) return;
        Output.Complete();
        Input.Complete();
        End();
    }

    private void End()
    {
        if (Interlocked.Exchange(ref _state, 1) == 0) _ended(this);
    }

    /// <summary>Protocol, direction and peer.</summary>
    public override string ToString() => $"{Protocol} {(IsInbound ? "from" : "to")} {RemotePeer}";
}
