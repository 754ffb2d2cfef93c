using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Consensus.Replication;

/// <summary>
/// Remembers the members of the cluster, so that a peer that is cut off does not take itself for the whole cluster. Thread-safe.
/// </summary>
/// <remarks>
/// In Raft mode the peerset is agreed on, and nothing needs to be remembered. In CRDT mode a peer drops out of the peerset when its pings
/// stop, so every trusted peer that was once in it is stored in the local database. A silent peer is forgotten when an operator drains it,
/// or when a majority has been without it for <see cref="SilenceTtl"/> and no pin is allocated to it.
/// </remarks>
public sealed class KnownMembers(IConsensus consensus, TimeProvider timeProvider)
{
    /// <summary>Measured with the monotonic clock, so that a wrong system time forgets nobody.</summary>
    public static readonly TimeSpan SilenceTtl = TimeSpan.FromHours(24);

    /// <summary>Prefix of the rows in the database of the pinset. The peer ID follows it, and the value is empty.</summary>
    private const byte KeyPrefix = 0x4D;

    private readonly Lock _lock = new();

    /// <summary>For each remembered peer, the timestamp from which its silence is measured.</summary>
    private Dictionary<PeerId, long>? _silentSince;

    /// <summary>Returns the known members, after remembering those that are in the peerset now.</summary>
    public async ValueTask<Quorum> GetQuorumAsync(CancellationToken cancellationToken)
    {
        var peerset = await consensus.PeersAsync(cancellationToken);
        if (consensus.HasExplicitPeerset)
            return new Quorum(peerset.ToHashSet());

        using var snapshot = consensus.State.CreateSnapshot();
        var present = peerset.Where(consensus.IsTrusted).ToHashSet();
        var allocated = snapshot.GetAllocatedPeers().Where(consensus.IsTrusted).ToHashSet();

        // A drain with an end is that of a peer that is shutting down, and may well come back.
        var givenUp = consensus.State.Marks.All.Where(static mark => mark is { Type: MarkType.Drain, Until: null })
            .Select(static mark => mark.Peer).Except(present).ToHashSet();
        lock (_lock)
        {
            var remembered = _silentSince ??= Load();
            var quorum = new Quorum(remembered.Keys.Where(consensus.IsTrusted).Union(present).Union(allocated).Except(givenUp).ToHashSet());

            // Without a majority the local peer may be the one that is cut off, so the silence of the others means nothing.
            var now = timeProvider.GetTimestamp();
            PeerId[] excused = quorum.IsReachedBy(present) ? [.. present] : [.. present, .. remembered.Keys];
            Store(present.Except(remembered.Keys), isKnown: true);
            foreach (var peer in excused)
                remembered[peer] = now;

            PeerId[] forgotten =
                [.. remembered.Keys.Where(peer => givenUp.Contains(peer) || timeProvider.GetElapsedTime(remembered[peer]) >= SilenceTtl)];
            Store(forgotten, isKnown: false);
            foreach (var peer in forgotten)
                remembered.Remove(peer);
            return quorum;
        }
    }

    private Dictionary<PeerId, long> Load()
    {
        var peers = new Dictionary<PeerId, long>();
        using var rows = consensus.State.Database.CreateCursor(CursorRange.Prefix([KeyPrefix]));
        while (rows.MoveNext())
            peers[PeerId.FromBytes(rows.Key[1..])] = timeProvider.GetTimestamp();
        return peers;
    }

    private void Store(IEnumerable<PeerId> peers, bool isKnown)
    {
        using var batch = new WriteBatch();
        foreach (var peer in peers)
        {
            byte[] key = [KeyPrefix, .. peer.Bytes];
            if (isKnown)
                batch.Put(key, default);
            else
                batch.Delete(key);
        }

        if (batch.Count > 0)
            consensus.State.Database.Write(batch, Durability.Synced);
    }
}
