using Cluster.Consensus.PeerRpc;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Storage;
using Crdt;
using Libp2p;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>
/// Watches for peers without the <see cref="StateProtocol"/>, which need every block. Trusted ones are remembered on disk until they
/// are upgraded or removed. Thread-safe.
/// </summary>
internal sealed class LegacyPeerWatcher(
    Libp2pHost host, PinStore store, Func<PeerId, bool> isTrusted, Func<IReadOnlyList<PeerId>> getMembers, ILogger logger)
    : IHostObserver, ILegacyPeers
{
    private const int MaxPeers = 1024;
    private const int MaxDials = 16;

    private static readonly TimeSpan IdentifyTimeout = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();
    private readonly HashSet<PeerId> _remembered = Load(store.Database);
    private readonly HashSet<PeerId> _alerted = [];
    private HashSet<PeerId> _currentMembers = [];
    private volatile bool _areAllCurrent;

    /// <summary>Occurs once for an old peer that is connected while the local history is incomplete.</summary>
    internal event Action<PeerId>? ShutOut;

    /// <summary>Whether no member, trusted or not, may be an old one. False before <see cref="FindBlockersAsync"/>.</summary>
    public bool AreAllCurrent => _areAllCurrent;

    public IReadOnlyList<PeerId> Remembered
    {
        get
        {
            lock (_lock)
                return [.. _remembered];
        }
    }

    private static ReadOnlySpan<byte> Prefix => [0x0F, (byte)'o'];

    public void OnIdentified(PeerConnection connection)
    {
        var peer = connection.RemotePeer;
        try
        {
            if (IsCurrent(peer))
                TryForget(peer);
            else if (IsLegacy(peer))
                Remember(peer);
        }
        catch (Exception e) when (e is StorageException or ObjectDisposedException)
        {
            HistoryLog.NotRemembered(logger, peer, e.Message);
        }
    }

    public void OnUpdated(PeerConnection connection) => OnIdentified(connection);

    /// <summary>Forgets a peer; returns false if it is not remembered.</summary>
    internal bool TryForget(PeerId peer)
    {
        lock (_lock)
        {
            if (!_remembered.Contains(peer))
                return false;
            using var batch = new WriteBatch();
            batch.Delete([.. Prefix, .. peer.Bytes]);
            store.Database.Write(batch, Durability.Buffered);
            return _remembered.Remove(peer);
        }
    }

    /// <summary>Returns the remembered peers, and the trusted members whose version cannot be learned.</summary>
    public async Task<PeerId[]> FindBlockersAsync(CancellationToken cancellationToken)
    {
        PeerId[] members = [.. getMembers().Where(peer => peer != host.Id)];
        var unknown = Classify(members).Except(Remembered).Shuffle().Take(MaxDials);
        await Task.WhenAll(unknown.Select(peer => IdentifyAsync(peer, cancellationToken)));
        AlertIfShutOut();
        return Classify(members);
    }

    public void AlertIfShutOut()
    {
        foreach (var peer in host.ConnectedPeers.Where(IsLegacy))
            AlertIfShutOut(peer);
    }

    private static HashSet<PeerId> Load(Database database)
    {
        HashSet<PeerId> peers = [];
        using var rows = database.CreateCursor(CursorRange.Prefix(Prefix));
        while (rows.MoveNext())
            peers.Add(PeerId.FromBytes(rows.Key[Prefix.Length..]));
        return peers;
    }

    private bool IsCurrent(PeerId peer) => host.Peerstore.Protocols(peer).Contains(StateProtocol.Protocol);

    private bool IsLegacy(PeerId peer) => host.Peerstore.Protocols(peer).Contains(PeerRpcClient.Protocol) && !IsCurrent(peer);

    private PeerId[] Classify(PeerId[] members)
    {
        var hasLegacyNeighbor = host.ConnectedPeers.Any(IsLegacy);
        var identified = members.Where(IsCurrent).ToHashSet();
        lock (_lock)
        {
            // The peerstore forgets the protocols of a peer that is not connected.
            _currentMembers = [.. members.Where(peer => _currentMembers.Contains(peer) || identified.Contains(peer))];
            _areAllCurrent = _currentMembers.Count == members.Length && _remembered.Count == 0 && !hasLegacyNeighbor;
            return [.. members.Except(_currentMembers).Where(isTrusted).Union(_remembered).Order()];
        }
    }

    private void Remember(PeerId peer)
    {
        lock (_lock)
        {
            _areAllCurrent = false;
            _currentMembers.Remove(peer);
            if (isTrusted(peer) && _remembered.Count < MaxPeers && _remembered.Add(peer))
                store.Database.Put([.. Prefix, .. peer.Bytes], [], Durability.Buffered);
        }

        AlertIfShutOut(peer);
    }

    private void AlertIfShutOut(PeerId peer)
    {
        lock (_lock)
        {
            if (_alerted.Count == MaxPeers || BlockHistory.Read(new CrdtStoreReader(store)).IsComplete || !_alerted.Add(peer))
                return;
        }

        HistoryLog.ShutOut(logger, peer);
        ShutOut?.Invoke(peer);
    }

    private async Task IdentifyAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(IdentifyTimeout, host.Options.Time, cancellationToken);
        try
        {
            var connection = await host.DialAsync(peer, deadline.Token);
            await connection.Identified.WaitAsync(deadline.Token);
            OnIdentified(connection);
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            HistoryLog.RequestFailed(logger, peer, e.Message);
        }
    }
}
