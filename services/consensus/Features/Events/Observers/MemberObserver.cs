using Cluster.Consensus.Metrics;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Storage;
using Libp2p;
using Event = Cluster.Contracts.Api.V1.Event;

namespace Cluster.Consensus.Events;

/// <summary>Records that peers join and leave, by comparing the members with those that are stored. Not thread-safe.</summary>
internal sealed class MemberObserver(IConsensus consensus, Membership membership, MetricCache metrics, TimeProvider timeProvider) : IWorker
{
    private const int MaxMembers = 4096;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>The name of a new Raft member comes with its first ping, for which its event waits this long.</summary>
    private static readonly TimeSpan NameTimeout = TimeSpan.FromSeconds(30);

    private readonly long _startedAt = timeProvider.GetTimestamp();
    private readonly Dictionary<PeerId, long> _unnamedSince = [];
    private HashSet<PeerId>? _recorded;

    public string Name => "member-events";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (_recorded is null)
            await consensus.CaughtUpAsync(cancellationToken);
        var members = await membership.ListAsync(cancellationToken);
        var recorded = _recorded ??= Load(members);
        foreach (var peer in members.Except(recorded).Take(MaxMembers - recorded.Count).Where(IsNamedOrOverdue).ToList())
            Record(recorded, EventTypes.PeerJoined, peer);

        // In CRDT mode a drained peer is a member only while its pings arrive, and none has arrived just after a start.
        if (consensus.HasExplicitPeerset || timeProvider.GetElapsedTime(_startedAt) >= MoveStarter.StartDelay)
        {
            foreach (var peer in recorded.Where(peer => membership.HasLeft(peer, members)).ToList())
                Record(recorded, EventTypes.PeerRemoved, peer);
        }

        return Pace.After(Interval);
    }

    private static byte[] GetKey(PeerId peer) => [.. ObserverKeys.Members, .. peer.Bytes];

    private bool IsNamedOrOverdue(PeerId peer)
    {
        _unnamedSince.TryAdd(peer, timeProvider.GetTimestamp());
        return metrics.PingOf(peer).PeerName.Length > 0 || timeProvider.GetElapsedTime(_unnamedSince[peer]) >= NameTimeout;
    }

    /// <summary>Reads the stored members. The first run stores the present ones without events, because they have joined earlier.</summary>
    private HashSet<PeerId> Load(IReadOnlyCollection<PeerId> members)
    {
        var database = consensus.State.Database;
        if (database.Contains(ObserverKeys.Members))
            return [.. database.ReadRows(ObserverKeys.Members, MaxMembers).Select(static row => PeerId.FromBytes(row.Key))];
        var first = members.Take(MaxMembers).ToHashSet();
        using var batch = new WriteBatch();
        batch.Put(ObserverKeys.Members, default);
        foreach (var peer in first)
            batch.Put(GetKey(peer), default);
        database.Write(batch, Durability.Buffered);
        return first;
    }

    private void Record(HashSet<PeerId> recorded, string type, PeerId peer)
    {
        using var batch = new WriteBatch();
        if (type == EventTypes.PeerJoined)
            batch.Put(GetKey(peer), default);
        else
            batch.Delete(GetKey(peer));
        var message = new Event { Type = type, Peer = peer.ToString(), PeerName = metrics.PingOf(peer).PeerName };
        consensus.State.Journal.Append(batch, message.ToEntry());
        recorded.SymmetricExceptWith([peer]);
        _unnamedSince.Remove(peer);
    }
}
