using Ipld;
using Libp2p.Transfers;

namespace Libp2p.Bitswap;

/// <summary>
/// Sends wants to one peer over a long-lived stream. Queued wants are merged by CID, so that a slow peer costs no more memory than
/// the number of wanted blocks.
/// </summary>
internal sealed class PeerMessageQueue(PeerId peer, Libp2pHost host, BitswapOptions options, BitswapLog log)
{
    // go-bitswap keeps its messages below 2 MiB; an entry takes up to about 200 bytes.
    private const int EntriesPerMessage = 8192;

    private readonly Lock _gate = new();
    private readonly Dictionary<Cid, WantlistEntry> _pending = [];
    private PeerStream? _stream;
    private bool _running;
    private bool _ended;

    /// <summary>Puts an entry in the queue.</summary>
    /// <returns>Whether <see cref="RunAsync"/> must be started.</returns>
    public bool Enqueue(WantlistEntry entry)
    {
        lock (_gate)
        {
            if (_ended) return false;
            _pending[entry.Cid] = entry;
            if (_running) return false;
            return _running = true;
        }
    }

    /// <summary>Sends until the queue is empty. Returns if the peer cannot be written to: the connection is closing, or the wants are sent again later.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        while (Take() is { } message)
        {
            try
            {
                using var limit = new CancellationTokenSource(options.SendTimeout, host.Options.Time);
                using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
                await SendAsync(message, both.Token);
            }
            catch (Exception failure) when (failure is IOException or OperationCanceledException or TimeoutException)
            {
                log.SendFailed(peer, failure.Message);
                End(ref _stream);
                lock (_gate)
                {
                    _pending.Clear();
                    _running = false;
                }
                return;
            }
        }
    }

    private async Task SendAsync(BitswapMessage message, CancellationToken cancellationToken)
    {
        // An open stream may have been reset since the last message: one more attempt, on a new one.
        if (_stream is { } open)
        {
            try
            {
                await WriteAsync(open, message, cancellationToken);
                return;
            }
            catch (IOException)
            {
                End(ref _stream);
            }
        }
        if (host.ConnectionsTo(peer).FirstOrDefault(c => c.IsOpen) is not { } connection) throw new ConnectionClosedException("The peer is not connected.");
        var opened = await connection.NewStreamAsync(BitswapProtocols.All, cancellationToken);
        opened.Class = TrafficClass.Control;
        lock (_gate)
        {
            if (!_ended) _stream = opened;
        }
        if (_stream != opened)
        {
            opened.Reset();
            throw new ConnectionClosedException("The peer disconnected.");
        }
        await WriteAsync(opened, message, cancellationToken);
    }

    private static async Task WriteAsync(PeerStream stream, BitswapMessage message, CancellationToken cancellationToken)
    {
        stream.Output.WriteFrame(message.Encode());
        if ((await stream.Output.FlushAsync(cancellationToken)).IsCompleted) throw new ConnectionClosedException("The peer reads no more.");
    }

    private BitswapMessage? Take()
    {
        lock (_gate)
        {
            if (_pending.Count == 0)
            {
                _running = false;
                return null;
            }
            var message = new BitswapMessage();
            foreach (var entry in _pending.Values.OrderByDescending(entry => entry.Priority).Take(EntriesPerMessage)) message.Wantlist.Add(entry);
            foreach (var entry in message.Wantlist) _pending.Remove(entry.Cid);
            return message;
        }
    }

    /// <summary>Stops the queue after the peer disconnected.</summary>
    public void Stop()
    {
        lock (_gate)
        {
            _ended = true;
            _pending.Clear();
        }
        End(ref _stream);
    }

    private static void End(ref PeerStream? stream) => Interlocked.Exchange(ref stream, null)?.Reset();
}
