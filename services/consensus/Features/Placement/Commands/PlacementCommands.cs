using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>Checks and stores the jobs of operators. They work whatever <c>disable_repinning</c> says. Thread-safe.</summary>
public sealed class PlacementCommands(
    IConsensus consensus, KnownMembers knownMembers, StopCheckFactory stopChecks, Reallocator reallocator, PlacementReader placement,
    ClusterJobWriter jobWriter, IUnreportedUploads unreported, ISpaceWaits waits, MajorityCheck majority, ClusterOptions options,
    TimeProvider timeProvider)
{
    private static readonly TimeSpan MaxMaintenance = TimeSpan.FromDays(365);

    /// <summary>Starts a drain, a repair or a rebalance.</summary>
    public async Task StartAsync(ClusterJobType type, PeerId peer, CancellationToken cancellationToken)
    {
        await PrepareAsync(cancellationToken);
        if (type == ClusterJobType.Drain)
            await ThrowIfUnknownAsync(peer, cancellationToken);
        await jobWriter.SetAsync(type, peer, null, cancellationToken);
    }

    /// <summary>Cancels a job. Moves that have started are completed.</summary>
    public async Task CancelAsync(ClusterJobType type, PeerId peer, CancellationToken cancellationToken)
    {
        await PrepareAsync(cancellationToken);
        await jobWriter.RemoveAsync(type, peer, cancellationToken);
    }

    /// <summary>Starts or extends the maintenance of a peer, if those outside maintenance have every pin and any Raft majority.</summary>
    public async Task StartMaintenanceAsync(PeerId peer, TimeSpan duration, CancellationToken cancellationToken)
    {
        if (duration <= TimeSpan.Zero || duration > MaxMaintenance)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "a maintenance lasts more than 0s and at most 8760h");
        await PrepareAsync(cancellationToken);
        await ThrowIfUnknownAsync(peer, cancellationToken);
        PeerId[] away = [.. consensus.State.Jobs.GetPeers(ClusterJobType.Maintenance, timeProvider.GetUtcNow()).Union([peer])];

        // The peer comes back with its disk, so a reboot need not wait for the others to hash all that it holds.
        var check = stopChecks.Create(new StopCheckOptions { NeedsHash = static _ => false });
        var query = new CensusQuery { Leaving = away, Refresh = true, Filter = static pin => pin.GoodElsewhere == 0 };
        var summary = await check.CountAsync(query, cancellationToken);
        var count = summary.LastCopies;
        var others = away.Length > 1 ? ", with the peers in maintenance," : string.Empty;
        var lastCopies = count == 0
            ? null
            : Reject($"{peer}{others} holds the last copy of {count} pins; raise their replication factor, or use \"peers drain\"")
                .WithCause(ErrorCause.LastCopies, ("peer", peer), ("count", count));
        if (ClusterException.Join(lastCopies, await majority.FindObstacleAsync(summary, [peer], cancellationToken)) is { } refusal)
            throw refusal;

        await jobWriter.SetAsync(ClusterJobType.Maintenance, peer, duration, cancellationToken);
    }

    /// <summary>Starts to move a pin to exactly the given peers, where a rebalance leaves it.</summary>
    public async Task MoveAsync(Cid cid, IReadOnlyList<PeerId> peers, CancellationToken cancellationToken)
    {
        await PrepareAsync(cancellationToken);
        var pin = consensus.State.Find(cid) ?? throw ClusterException.NotPinned();
        if (pin.IsOnAllPeers)
            throw Reject("the pin is on all peers; give it a replication factor with \"pin add\" first");
        PeerId[] targets = [.. peers.Distinct()];
        var (minimum, maximum) = pin.Options.Replication;
        if (targets.Length < Math.Max(1, minimum) || targets.Length > maximum)
            throw Reject($"name all peers that are to hold the pin: at least {minimum} and at most {maximum}, not {targets.Length}");
        var view = placement.CreateView();
        foreach (var peer in targets)
        {
            if (view.Draining.Contains(peer) || !(pin.IsAllocatedTo(peer) || view.CanReceive(peer)))
                throw Reject($"{peer} takes no copies: it is unknown, down, full, draining, in maintenance or excluded by the settings");
        }

        if (view.AreAllOlder(targets))
            throw Reject("the pin would be only on peers of IPFS Cluster v1.1.6, which could lose it; name an upgraded peer too");
        view.GetRule(pin).ThrowIfNotAdmitted(targets);
        var write = ReplicaPlanner.PlanMove(pin, targets) with { HasUserAllocations = true };
        if ((await reallocator.CommitAsync([write], cancellationToken)).Count == 0
            && consensus.State.Find(cid)?.GetStayingPeers().ToHashSet().SetEquals(targets) != true)
        {
            throw Reject("the pin has changed meanwhile; try again");
        }
    }

    private static ClusterException Reject(string reason) => new(ClusterErrorKind.FailedPrecondition, reason);

    private async Task PrepareAsync(CancellationToken cancellationToken)
    {
        if (options.FollowerMode)
            throw Reject(PinValidation.FollowerMode);
        await consensus.SynchronizeAsync(cancellationToken);
    }

    private async Task ThrowIfUnknownAsync(PeerId peer, CancellationToken cancellationToken)
    {
        var known = await knownMembers.GetQuorumAsync(cancellationToken);
        var members = known.Members.Union(await consensus.PeersAsync(cancellationToken));
        using var snapshot = consensus.State.CreateSnapshot();
        if (members.Concat(snapshot.GetAllocatedPeers()).Concat(consensus.State.Jobs.All.Select(static job => job.Peer)).Contains(peer))
            return;

        // A silent peer is forgotten after a day, but only its drain ends the wait for its uploads.
        var awaited = await Task.WhenAll(members.Select(member => unreported.FindAsync(member, cancellationToken)));
        if (awaited.SelectMany(static uploads => uploads ?? []).Any(upload => upload.Sender.Span.SequenceEqual(peer.Bytes)))
            return;

        // Another peer may advise the drain of a member that had died before this peer joined.
        if (!await waits.IsAwaitedAsync(peer, cancellationToken))
            throw Reject($"{peer} is neither a member nor allocated any pin; see \"peers ls\"");
    }
}
