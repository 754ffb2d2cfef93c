using System.Collections.Concurrent;
using Ipld;
using Libp2p.Transfers;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Libp2p.Bitswap;

/// <summary>
/// bitswap on a host: fetches blocks by CID from connected peers, and serves those of a store to them. Blocks are taken only if they are
/// wanted and their hash is right.
/// </summary>
public sealed class BitswapExchange : IHostObserver, IAsyncDisposable
{
    // Interval of searches and re-sent wants; much shorter than any time in the options.
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);

    private readonly Libp2pHost _host;
    private readonly IBlockStore _store;
    private readonly BitswapLog _log;
    private readonly BitswapMetrics _metrics = new();
    private readonly Lock _gate = new();
    private readonly WantManager _book;
    private readonly Dictionary<PeerId, PeerMessageQueue> _senders = [];
    private readonly ConcurrentDictionary<PeerId, ServedPeer> _served = new();
    private readonly HashSet<Task> _running = [];
    private readonly CancellationTokenSource _stopping = new();
    private readonly IDisposable _observing;
    private readonly ITimer _timer;

    // Counts arrivals of blocks. A block that arrives between the lookup and the want would otherwise be waited for.
    private long _arrivals;

    // The timer runs only while something is wanted, so that it does not wake an idle process.
    private bool _isTicking;

    private sealed class ServedPeer(BitswapOptions options)
    {
        public PeerLedger Wants { get; } = new(options);

        public BitswapFeatures Features { get; set; }

        // 1 while responses are being created, 2 if more were requested meanwhile.
        public int Busy;
    }

    /// <summary>Registers on a host and begins to serve.</summary>
    public BitswapExchange(Libp2pHost host, IBlockStore store, BitswapOptions? options = null, ILogger? logger = null)
    {
        _host = host;
        _store = store;
        Options = options ?? new BitswapOptions();
        _log = new BitswapLog(logger ?? NullLogger.Instance);
        _book = new WantManager(Options);
        foreach (string protocol in BitswapProtocols.All) host.Handle(protocol, ReceiveAsync);
        _observing = host.Observe(this);
        foreach (var connection in host.Connections)
        {
            if (connection.Identified.IsCompleted) OnIdentified(connection);
        }
        _timer = host.Options.Time.CreateTimer(_ => Tick(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>The options it was made of.</summary>
    public BitswapOptions Options { get; }

    /// <summary>Connected peers that support bitswap.</summary>
    public IReadOnlyList<PeerId> Peers
    {
        get
        {
            lock (_gate) return [.. _book.Peers];
        }
    }

    /// <summary>Blocks that are being waited for.</summary>
    public int Wanted
    {
        get
        {
            lock (_gate) return _book.Count;
        }
    }

    /// <summary>Blocks that a peer waits for.</summary>
    public int WantedBy(PeerId peer) => _served.TryGetValue(peer, out var known) ? known.Wants.Count : 0;

    /// <summary>Starts a session: peers that had one of its blocks are asked first for the next.</summary>
    /// <param name="announcedBy">Peers that are known to have the blocks; they are asked first.</param>
    public BitswapSession NewSession(params IEnumerable<PeerId> announcedBy) => new(this, announcedBy);

    /// <summary>Gets a block, from the store or from another peer. Waits until some peer has it: pass a deadline.</summary>
    /// <inheritdoc cref="BitswapSession.GetAsync"/>
    public Task<ReadOnlyMemory<byte>> GetAsync(Cid cid, CancellationToken cancellationToken = default) => NewSession().GetAsync(cid, cancellationToken);

    /// <summary>Gets a block that a peer has announced.</summary>
    /// <inheritdoc cref="BitswapSession.GetAsync"/>
    public Task<ReadOnlyMemory<byte>> GetAsync(Cid cid, PeerId announcedBy, CancellationToken cancellationToken = default) =>
        NewSession([announcedBy]).GetAsync(cid, cancellationToken);

    /// <summary>Gets many blocks in one session, in the order of their arrival.</summary>
    public IAsyncEnumerable<Block> GetManyAsync(IEnumerable<Cid> cids, CancellationToken cancellationToken = default) =>
        NewSession().GetManyAsync(cids, cancellationToken);

    /// <summary>Reports new blocks in the store: they are sent to the peers, and returned to the callers, that wait for them.</summary>
    public void NotifyNewBlocks(IEnumerable<Cid> cids)
    {
        var all = cids as IReadOnlyCollection<Cid> ?? [.. cids];
        List<Cid> here;
        lock (_gate)
        {
            _arrivals++;
            here = [.. all.Where(_book.Contains)];
        }
        if (here.Count > 0) Track(Task.Run(() => FindHereAsync(here)));
        foreach (var (peer, wants) in _served)
        {
            bool any = false;
            foreach (var cid in all) any |= wants.Wants.OnBlockReceived(cid);
            if (any) Serve(peer, wants);
        }
    }

    internal async Task<ReadOnlyMemory<byte>> GetAsync(Cid cid, SessionPeers session, CancellationToken cancellationToken)
    {
        if (!cid.IsDefined) throw new ArgumentException("The CID is undefined.", nameof(cid));
        if (cid.Multihash.Code == MultihashCode.Identity) return cid.Multihash.Digest.ToArray();
        if (cid.Bytes.Length > Options.MaxCidLength) throw new ArgumentException($"A CID of {cid.Bytes.Length} bytes is longer than peers accept ({Options.MaxCidLength}).", nameof(cid));
        long seen;
        lock (_gate) seen = _arrivals;
        if (await _store.GetAsync(cid, cancellationToken) is { } held) return held;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stopping.Token);
        Want want;
        bool lookAgain;
        lock (_gate)
        {
            var output = new WantOutput();
            want = _book.Add(cid, session, Now, output);
            if (!_isTicking && !_stopping.IsCancellationRequested) _isTicking = _timer.Change(TickInterval, TickInterval);
            Send(output);
            lookAgain = _arrivals != seen;
        }
        try
        {
            if (lookAgain) await FindHereAsync([cid]);
            return await want.Completion.Task.WaitAsync(stop.Token);
        }
        finally
        {
            lock (_gate)
            {
                var output = new WantOutput();
                _book.Remove(want, session, output);
                Send(output);
            }
        }
    }

    /// <summary>Completes wants for blocks that reached the store in another way.</summary>
    private async Task FindHereAsync(List<Cid> cids)
    {
        foreach (var cid in cids)
        {
            try
            {
                if (await _store.GetAsync(cid, _stopping.Token) is not { } data) continue;
                Finish(null, new Block(cid, data));
            }
            catch (OperationCanceledException)
            {
                return;
            }
            catch (Exception failure)
            {
                _log.StoreFailed(failure, "read", cid);
            }
        }
    }

    /// <summary>Completes a want and cancels it at all asked peers except the one that sent the block.</summary>
    private void Finish(PeerId? from, Block block)
    {
        Want? want;
        lock (_gate)
        {
            var output = new WantOutput();
            want = _book.Block(from, block.Cid, output);
            Send(output);
        }
        want?.Completion.TrySetResult(block.Data);
    }

    /// <inheritdoc/>
    public void OnIdentified(PeerConnection connection)
    {
        var protocols = _host.Peerstore.Protocols(connection.RemotePeer);
        if (!BitswapProtocols.All.Any(protocols.Contains)) return;
        lock (_gate)
        {
            // The connection may have closed meanwhile.
            if (!connection.IsOpen || _stopping.IsCancellationRequested || !_senders.TryAdd(connection.RemotePeer, new PeerMessageQueue(connection.RemotePeer, _host, Options, _log))) return;
            var output = new WantOutput();
            _book.PeerAdded(connection.RemotePeer, Now, output);
            Send(output);
        }
    }

    /// <inheritdoc/>
    public void OnUpdated(PeerConnection connection) => OnIdentified(connection);

    /// <inheritdoc/>
    public void OnDisconnected(PeerConnection connection, bool last)
    {
        if (!last) return;
        var peer = connection.RemotePeer;
        lock (_gate)
        {
            var output = new WantOutput();
            if (_host.IsConnected(peer))
            {
                // The peer has reconnected already. Requests to it were lost with the old connection; its own wants came over the new one.
                _book.PeerRemoved(peer, Now, output);
                if (_senders.ContainsKey(peer)) _book.PeerAdded(peer, Now, output);
            }
            else
            {
                _served.TryRemove(peer, out _);
                if (_senders.Remove(peer, out var sender)) sender.Stop();
                _book.PeerRemoved(peer, Now, output);
            }
            Send(output);
        }
    }

    private DateTimeOffset Now => _host.Options.Time.GetUtcNow();

    private void Tick()
    {
        lock (_gate)
        {
            if (_book.Count == 0)
            {
                _isTicking = false;
                _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                return;
            }
            var output = new WantOutput();
            _book.Tick(Now, output);
            Send(output);
        }
    }

    /// <summary>Queues messages. Called under the lock, so that entries for one block keep their order.</summary>
    private void Send(WantOutput output)
    {
        foreach (var (peer, entry) in output.Entries)
        {
            if (_senders.TryGetValue(peer, out var sender) && sender.Enqueue(entry)) Track(Task.Run(() => sender.RunAsync(_stopping.Token)));
        }
    }

    private async Task ReceiveAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        var peer = stream.RemotePeer;
        try
        {
            while (await stream.Input.ReadFrameBytesAsync(Options.MaxMessageSize, cancellationToken) is { } frame)
            {
                if (!BitswapMessage.TryParse(frame, out var message, out string reason))
                {
                    _log.Garbage(peer, reason);
                    stream.Reset();
                    return;
                }
                await HandleAsync(stream, message, cancellationToken);
            }
        }
        catch (FrameException garbage)
        {
            _log.Garbage(peer, garbage.Message);
            stream.Reset();
        }
    }

    private async Task HandleAsync(PeerStream stream, BitswapMessage message, CancellationToken cancellationToken)
    {
        var peer = stream.RemotePeer;
        foreach (var block in message.Blocks) await TakeAsync(peer, block, cancellationToken);
        foreach (var data in message.LegacyBlocks) await ReceiveLegacyBlockAsync(peer, data, cancellationToken);
        if (message.Presences.Count > 0)
        {
            lock (_gate)
            {
                var output = new WantOutput();
                foreach (var presence in message.Presences) _book.OnBlockPresence(peer, presence, Now, output);
                Send(output);
            }
        }
        if (message.Wantlist.Count == 0 && !message.Full || !stream.Connection.IsOpen) return;
        var wants = _served.GetOrAdd(peer, _ => new ServedPeer(Options));
        wants.Features = FeaturesOf(peer, stream.Protocol);
        if (!wants.Wants.Receive(message)) _log.TooManyWants(peer, Options.MaxWantsPerPeer);
        Serve(peer, wants);
    }

    /// <summary>Returns the features of the best protocol that the peer supports, or of the one it has just used.</summary>
    private BitswapFeatures FeaturesOf(PeerId peer, string spoken)
    {
        var known = _host.Peerstore.Protocols(peer);
        return BitswapProtocols.FeaturesOf(BitswapProtocols.All.FirstOrDefault(known.Contains) ?? spoken);
    }

    private async Task TakeAsync(PeerId peer, Block block, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (!_book.Contains(block.Cid))
            {
                _metrics.AddBlock("unwanted", block.Data.Length);
                _log.Unwanted(block.Cid, peer);
                return;
            }
        }
        try
        {
            await _store.PutAsync(block, cancellationToken);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            _log.StoreFailed(failure, "keep", block.Cid);
        }
        _metrics.AddBlock("received", block.Data.Length);
        Finish(peer, block);
        NotifyNewBlocks([block.Cid]);
    }

    /// <summary>Handles a block of bitswap 1.0.0, which comes without a CID prefix: it can satisfy any want for its SHA-256 hash.</summary>
    private async Task ReceiveLegacyBlockAsync(PeerId peer, ReadOnlyMemory<byte> data, CancellationToken cancellationToken)
    {
        var hash = MultihashSum.Compute(MultihashCode.Sha2_256, data.Span);
        Cid[] names = [Cid.CreateV0(hash), Cid.CreateV1(Multicodec.DagPb, hash), Cid.CreateV1(Multicodec.Raw, hash), Cid.CreateV1(Multicodec.DagCbor, hash)];
        Cid[] wanted;
        lock (_gate) wanted = [.. names.Where(_book.Contains)];
        if (wanted.Length == 0) wanted = [names[0]];
        foreach (var cid in wanted) await TakeAsync(peer, new Block(cid, data), cancellationToken);
    }

    private void Serve(PeerId peer, ServedPeer wants)
    {
        if (Interlocked.Exchange(ref wants.Busy, 2) == 0) Track(Task.Run(() => ServeAsync(peer, wants)));
    }

    /// <summary>Sends responses to one peer until none are left; one stream for each response, as go-bitswap does.</summary>
    private async Task ServeAsync(PeerId peer, ServedPeer wants)
    {
        do
        {
            Volatile.Write(ref wants.Busy, 1);
            try
            {
                while (await wants.Wants.NextAnswerAsync(_store, wants.Features, _log, _stopping.Token) is { } answer) await AnswerAsync(peer, wants.Features, answer);
            }
            catch (Exception failure) when (failure is IOException or OperationCanceledException or TimeoutException)
            {
                _log.AnswerFailed(peer, failure.Message);
            }
            catch (Exception failure)
            {
                _log.ServingFailed(failure, peer);
            }
        }
        while (Interlocked.CompareExchange(ref wants.Busy, 0, 1) != 1 && !_stopping.IsCancellationRequested);
    }

    private async Task AnswerAsync(PeerId peer, BitswapFeatures features, BitswapMessage answer)
    {
        if (_host.ConnectionsTo(peer).FirstOrDefault(c => c.IsOpen) is not { } connection) throw new ConnectionClosedException("The peer is not connected.");
        using var watch = new TransferWatch(null, _host.Options.Time, _stopping.Token) { StuckTimeout = Options.SendTimeout };
        string[] protocols = [.. BitswapProtocols.All.Where(protocol => BitswapProtocols.FeaturesOf(protocol) == features)];
        var stream = await connection.NewStreamAsync(protocols, watch.Token);
        watch.Follow(connection.Liveness, () => stream.Progress);
        try
        {
            stream.Output.WriteFrame(answer.Encode());
            await stream.Output.FlushAsync(watch.Token);
        }
        catch
        {
            stream.Reset();
            throw;
        }
        await stream.DisposeAsync();
        foreach (var block in answer.Blocks) _metrics.AddBlock("sent", block.Data.Length);
        foreach (var data in answer.LegacyBlocks) _metrics.AddBlock("sent", data.Length);
    }

    /// <summary>Work in the background is awaited when this is disposed.</summary>
    private void Track(Task task)
    {
        lock (_running)
        {
            _running.RemoveWhere(done => done.IsCompletedSuccessfully);
            _running.Add(task);
        }
    }

    /// <summary>Ends all exchange; waiting calls are cancelled. The host stays.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stopping.IsCancellationRequested) return;
        _observing.Dispose();
        foreach (string protocol in BitswapProtocols.All) _host.RemoveHandler(protocol);
        await _timer.DisposeAsync();
        await _stopping.CancelAsync();
        lock (_gate)
        {
            foreach (var sender in _senders.Values) sender.Stop();
        }
        Task[] tasks;
        lock (_running) tasks = [.. _running];
        await Task.WhenAll(tasks);
        _metrics.Dispose();
    }
}
