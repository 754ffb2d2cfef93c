using System.Collections.Concurrent;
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
public sealed class KnownMembers
{
    /// <summary>Measured with the monotonic clock, so that a wrong system time expires no peer.</summary>
    public static readonly TimeSpan SilenceTtl = TimeSpan.FromHours(24);

    /// <summary>Prefix of the rows in the database of the pinset. The peer ID follows it, and the value is empty.</summary>
    private const byte KeyPrefix = 0x4D;

    /// <summary>A peer that was drained and stopped stays in the peerset until its last ping expires, which takes less than this.</summary>
    private static readonly TimeSpan ReturnDelay = TimeSpan.FromMinutes(1);

    private readonly IConsensus _consensus;
    private readonly TimeProvider _timeProvider;
    private readonly Lock _lock = new();

    /// <summary>For each peer whose drain was cancelled lately, the timestamp of that. It is remembered again only if it stays.</summary>
    private readonly ConcurrentDictionary<PeerId, long> _drainEndedAt = new();

    /// <summary>For each remembered peer, the timestamp from which its silence is measured.</summary>
    private Dictionary<PeerId, long>? _silentSince;

    /// <summary>Since when a majority has been without each member, including those that only allocations name.</summary>
    private volatile Dictionary<PeerId, long> _absentSince = [];

    public KnownMembers(IConsensus consensus, TimeProvider timeProvider)
    {
        _consensus = consensus;
        _timeProvider = timeProvider;
        consensus.State.Jobs.Removed += OnJobRemoved;
    }

    /// <summary>Whether a drain was cancelled lately, so that its peer is to be remembered again if it goes on running.</summary>
    public bool AwaitsReturn => !_drainEndedAt.IsEmpty && !_consensus.HasExplicitPeerset;

    /// <summary>Returns the members that a peer has stored in the database of its pinset.</summary>
    public static List<PeerId> ListStored(Database database)
    {
        var peers = new List<PeerId>();
        using var rows = database.CreateCursor(CursorRange.Prefix([KeyPrefix]));
        while (rows.MoveNext())
            peers.Add(PeerId.FromBytes(rows.Key[1..]));
        return peers;
    }

    /// <summary>Returns the known members, after remembering those that are in the peerset now.</summary>
    public async ValueTask<Quorum> GetQuorumAsync(CancellationToken cancellationToken)
    {
        var peerset = await _consensus.PeersAsync(cancellationToken);
        if (_consensus.HasExplicitPeerset)
            return new Quorum(peerset.ToHashSet());

        using var snapshot = _consensus.State.CreateSnapshot();
        var present = peerset.Where(_consensus.IsTrusted).ToHashSet();
        var draining = _consensus.State.Jobs.All.Where(IsLastingDrain).Select(static drain => drain.Peer).ToHashSet();
        lock (_lock)
        {
            var remembered = _silentSince ??= Load();
            var drained = draining.Union(TakeRecentlyDrained()).ToList();
            Forget(remembered, drained.Where(remembered.ContainsKey));
            Remember(remembered, present.Except(draining).Except(_drainEndedAt.Keys));

            var absent = remembered.Keys.Union(snapshot.GetAllocatedPeers()).Except(draining).Where(_consensus.IsTrusted);
            var quorum = new Quorum(present.Union(absent).ToHashSet());

            // Without a majority the local peer may be the one that is cut off, so the silence of the others means nothing.
            if (quorum.IsReachedBy(present))
                Forget(remembered, remembered.Keys.Where(peer => _timeProvider.GetElapsedTime(remembered[peer]) >= SilenceTtl));
            else
                Remember(remembered, remembered.Keys);
            _absentSince = (quorum.IsReachedBy(present) ? quorum.Members.Except(present) : [])
                .ToDictionary(static peer => peer, peer => _absentSince.GetValueOrDefault(peer, _timeProvider.GetTimestamp()));
            return quorum;
        }
    }

    /// <summary>Returns for how long a majority has been without the pings of a member, during this run of the local peer.</summary>
    public TimeSpan GetAbsence(PeerId peer) =>
        _absentSince.TryGetValue(peer, out var since) ? _timeProvider.GetElapsedTime(since) : default;

    /// <summary>Returns whether a peer is not expected back, because an operator has removed it, or drained it and it has left.</summary>
    public bool IsGone(PeerId peer) => !_consensus.IsMember(peer)
        && (_consensus.HasExplicitPeerset || _consensus.State.Jobs.All.Any(job => job.Peer == peer && IsLastingDrain(job)));

    /// <summary>Returns the standing of the local peer while it is in touch with the given peers, which include itself.</summary>
    /// <remarks>In Raft mode no write succeeds without a majority, so a plan may assume one.</remarks>
    public Standing GetStanding(Quorum quorum, IEnumerable<PeerId> peers) =>
        _consensus.HasExplicitPeerset ? Standing.Majority : quorum.GetStanding(peers);

    /// <summary>Returns the standing once the members that are not among the given peers, and are drained or leaving, are gone.</summary>
    public Standing GetStandingAfterDrains(Quorum quorum, IReadOnlyCollection<PeerId> peers, IEnumerable<PeerId> leaving)
    {
        var gone = _consensus.State.Jobs.All.Where(IsLastingDrain).Select(static drain => drain.Peer).Union(leaving).Except(peers);
        return GetStanding(new Quorum(quorum.Members.Except(gone).ToHashSet()), peers);
    }

    /// <summary>A drain with an end is that of a peer that is shutting down, and may well come back.</summary>
    private static bool IsLastingDrain(ClusterJob job) => job is { Type: ClusterJobType.Drain, Until: null };

    private static byte[] GetKey(PeerId peer) => [KeyPrefix, .. peer.Bytes];

    private void OnJobRemoved(ClusterJob job)
    {
        if (IsLastingDrain(job))
            _drainEndedAt[job.Peer] = _timeProvider.GetTimestamp();
    }

    private PeerId[] TakeRecentlyDrained()
    {
        var drains = _drainEndedAt.ToArray();
        foreach (var drain in drains.Where(drain => _timeProvider.GetElapsedTime(drain.Value) >= ReturnDelay))
            _drainEndedAt.TryRemove(drain);
        return Array.ConvertAll(drains, static drain => drain.Key);
    }

    private Dictionary<PeerId, long> Load() =>
        ListStored(_consensus.State.Database).ToDictionary(static peer => peer, _ => _timeProvider.GetTimestamp());

    /// <summary>Stores the peers that are new, and measures the silence of all given peers from now.</summary>
    private void Remember(Dictionary<PeerId, long> remembered, IEnumerable<PeerId> peers)
    {
        foreach (var peer in peers.ToList())
        {
            // Memory comes first, so that a full disk fails one call and not every count of copies.
            var isNew = !remembered.ContainsKey(peer);
            remembered[peer] = _timeProvider.GetTimestamp();
            if (isNew)
                _consensus.State.Database.Put(GetKey(peer), default, Durability.Synced);
        }
    }

    private void Forget(Dictionary<PeerId, long> remembered, IEnumerable<PeerId> peers)
    {
        foreach (var peer in peers.ToList())
        {
            remembered.Remove(peer);
            using var batch = new WriteBatch();
            batch.Delete(GetKey(peer));
            _consensus.State.Database.Write(batch, Durability.Buffered);
        }
    }
}
