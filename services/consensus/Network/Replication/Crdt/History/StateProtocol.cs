using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Storage;
using Crdt;
using Crdt.States;
using Libp2p;
using Libp2p.Transfers;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Client and server of <c>/cluster-micro/state/1.0.0</c>. A request is a frame for each missing link, then an empty one. The response is
/// one frame with a <see cref="BlockAvailability"/> for each link or, without links, the pages of a <see cref="StateSource"/>. Thread-safe.
/// </summary>
internal sealed class StateProtocol(Libp2pHost host, PinStore store, Func<PeerId, bool> isTrusted, ILogger logger) : IStateExchange
{
    internal const string Protocol = "/cluster-micro/state/1.0.0";
    internal const int MaxLinks = 1024;
    internal const int MaxStreams = 4;

    /// <summary>Counted apart, so that they never displace trusted peers.</summary>
    internal const int MaxUntrustedStreams = 2;

    private const int MaxLinkBytes = 1 + (2 * NodeRef.MaxLength);

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private int _trustedStreams;
    private int _untrustedStreams;
    private long _servingUntil = long.MinValue;

    /// <summary>
    /// Whether a trusted peer is receiving a state or, for as long again, may be fetching the nodes written meanwhile. If those were
    /// deleted it would need another state, without end while the writes go on.
    /// </summary>
    public bool IsServingTrustedPeer
    {
        get
        {
            lock (_lock)
                return Volatile.Read(ref _trustedStreams) > 0 || host.Options.Time.GetTimestamp() < _servingUntil;
        }
    }

    /// <summary>Serves requests until the host ends: other peers must not remember a stopping peer as an old one.</summary>
    internal void Serve() => host.Handle(Protocol, HandleStreamAsync, maxInboundPerPeer: 2);

    /// <summary>Returns the connected peers whose states are accepted.</summary>
    public PeerId[] GetSources() =>
        [.. host.ConnectedPeers.Where(peer => isTrusted(peer) && host.Peerstore.Protocols(peer).Contains(Protocol))];

    /// <summary>Returns what a peer has of each link, or null if it does not respond.</summary>
    public async Task<BlockAvailability[]?> ProbeAsync(PeerId peer, MissingLink[] links, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(RequestTimeout, host.Options.Time, cancellationToken);
        try
        {
            await using var stream = await (await host.DialAsync(peer, deadline.Token)).NewStreamAsync(Protocol, deadline.Token);
            stream.Class = TrafficClass.Control;
            await SendRequestAsync(stream, links, deadline.Token);
            return await stream.Input.ReadFrameBytesAsync(MaxLinks, deadline.Token) is { } response && response.Length == links.Length
                ? Array.ConvertAll(response, static each => (BlockAvailability)each)
                : throw new FrameException("the response does not match the request");
        }
        catch (Exception e) when (e is IOException or TimeoutException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            HistoryLog.RequestFailed(logger, peer, e.Message);
            return null;
        }
    }

    /// <summary>Passes on the numbered pages of a peer's state, and returns their number if the state is whole.</summary>
    public async Task<int> DownloadAsync(PeerId peer, Func<int, byte[], Task> stage, CancellationToken cancellationToken)
    {
        await using var stream = await host.NewStreamAsync(peer, Protocol, cancellationToken);
        using var watch = stream.Watch(cancellationToken);
        try
        {
            await SendRequestAsync(stream, [], watch.Token);
            var verifier = new StateVerifier();
            while (await stream.Input.ReadFrameBytesAsync(StateSource.MaxPageBytes, watch.Token) is { } page)
            {
                if (!verifier.Accept(page))
                    return verifier.Pages;
                watch.Suspend();
                await stage(verifier.Pages - 1, page);
                watch.Resume();
            }

            throw new FrameException("the state is incomplete");
        }
        catch
        {
            stream.Reset();
            if (watch.HasFailed)
                throw watch.ToException();
            throw;
        }
    }

    private static async Task SendRequestAsync(PeerStream stream, MissingLink[] links, CancellationToken cancellationToken)
    {
        foreach (var link in links)
            stream.Output.WriteFrame(link.ToBytes());
        stream.Output.WriteFrame([]);
        await stream.Output.FlushAsync(cancellationToken);
        await stream.CloseWriteAsync();
    }

    private async Task HandleStreamAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(RequestTimeout, host.Options.Time, cancellationToken);
        try
        {
            List<byte> response = [];
            while (await stream.Input.ReadFrameBytesAsync(MaxLinkBytes, deadline.Token) is var frame and not [])
            {
                if (frame is null || response.Count == MaxLinks)
                    throw new FrameException($"expected up to {MaxLinks} links and an empty frame");
                response.Add((byte)GetAvailability(store, MissingLink.Parse(frame)));
            }

            using var watch = stream.Watch(cancellationToken);
            if (response.Count > 0)
                stream.Output.WriteFrame([.. response]);
            else
                await SendStateAsync(stream, watch.Token);
            await stream.Output.FlushAsync(watch.Token);
            await stream.CloseWriteAsync();
        }
        catch (Exception e) when (e is CrdtFormatException or FrameException or InvalidOperationException or StorageException)
        {
            HistoryLog.NotServed(logger, e is StorageException ? LogLevel.Error : LogLevel.Debug, stream.RemotePeer, e.Message);
            stream.Reset();
        }
    }

    /// <summary>Returns what a replica has of a node that another peer misses.</summary>
    internal static BlockAvailability GetAvailability(PinStore store, MissingLink link)
    {
        using var snapshot = store.CreateSnapshot();
        var set = new CrdtSnapshotReader(snapshot);
        return MerkleCrdt.TryGetBlock(set, link.Node.Id, out _) ? BlockAvailability.Stored
            : link.IsMergedIn(set) ? BlockAvailability.Deleted
            : BlockAvailability.Unknown;
    }

    private async Task SendStateAsync(PeerStream stream, CancellationToken cancellationToken)
    {
        var trusted = isTrusted(stream.RemotePeer);
        var streams = Interlocked.Increment(ref trusted ? ref _trustedStreams : ref _untrustedStreams);
        try
        {
            if (streams > (trusted ? MaxStreams : MaxUntrustedStreams))
                throw new InvalidOperationException("too many states are being sent");
            var started = host.Options.Time.GetTimestamp();
            using var snapshot = store.CreateSnapshot();
            foreach (var page in StateSource.ReadPages(new CrdtSnapshotReader(snapshot)))
            {
                stream.Output.WriteFrame(page);
                await stream.Output.FlushAsync(cancellationToken);
            }

            if (!trusted)
                return;
            var ended = host.Options.Time.GetTimestamp();
            lock (_lock)
                _servingUntil = Math.Max(_servingUntil, ended + (ended - started));
        }
        finally
        {
            Interlocked.Decrement(ref trusted ? ref _trustedStreams : ref _untrustedStreams);
        }
    }
}
