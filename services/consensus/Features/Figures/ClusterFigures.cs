using Cluster.Consensus.Allocation;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.PinningService;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>Reads the figures of the cluster, and previews the allocation of a new pin.</summary>
public sealed class ClusterFigures(
    IConsensus consensus, IPinAllocator allocator, PlacementReader placement, PeerFiguresReader reader, PinPlanner planner,
    PinOperations pins, PeersetService peerset, ExpiryDiagnosis expiry, ListIndexWorker listIndex, Random random)
{
    public async Task<V1.GetFiguresResponse> ReadAsync(CancellationToken cancellationToken)
    {
        var figures = new V1.GetFiguresResponse
        {
            Peers = { await reader.ReadAsync(cancellationToken) },
            Pins = (ulong)consensus.State.CountListedPins(),
            Consensus = consensus.Kind,
            UnservedSites = { UnservedSites.List(consensus.State.Sites.Current) },
            UnjoinedAddresses = { await reader.GetUnjoinedAddressesAsync(cancellationToken) },
            ExpiryObstacle = await expiry.RunAsync(cancellationToken) is { } found ? $"{found.Description} {found.Cure}" : "",
        };
        var members = consensus.HasExplicitPeerset ? await consensus.PeersAsync(cancellationToken) : [];
        figures.SeparatedMembers.Add(members.Where(member => !consensus.IsMember(member)).Select(static member => member.ToString()));
        if (consensus.LacksLeader)
        {
            figures.LeaderlessMembers = members.Count;
            figures.RespondingMembers = figures.Peers.Count(peer =>
                (peer.Local || peer.Presence != PeerPresence.Unreachable) && consensus.IsMember(peer.Peer.Id.ToPeerId()));
        }

        if (listIndex.Percent is { } percent)
            figures.ListIndexPercent = percent;
        if (consensus.State.LastBackup is { } backup)
        {
            figures.Backup = new()
            {
                Id = backup.Id,
                Started = backup.Started.ToMessage(),
                UnsavedPins = backup.UnsavedPins,
                Completed = backup.Completed?.ToMessage(),
                WarnAfterSeconds = (long)backup.WarnAfter.TotalSeconds,
                Partial = backup.IsPartial,
                MissingLocations = consensus.State.BackupHistory.CountMissing(backup.Started),
            };
        }

        return figures;
    }

    /// <inheritdoc cref="PeerFiguresReader.DescribeAsync"/>
    public Task<(V1.NamedPeer Peer, Contracts.Api.V1.PeerObstacle Obstacle)[]> DescribePeersAsync(CancellationToken cancellationToken) =>
        reader.DescribeAsync(cancellationToken);

    public V1.PreviewAllocationResponse PreviewAllocation(PinScope scope, V1.PinOptions requested)
    {
        var pin = Pin.WithOptions(default, requested.ToModel());
        return Preview(scope.Owner is { } owner ? pins.Owned.PlanPreview(owner, pin) : pin);
    }

    /// <summary>Does the same for an upload, and also returns whether the caller's quota admits it only as a repetition.</summary>
    public (V1.PreviewAllocationResponse Preview, bool OnlyIfRepeated) PreviewUpload(PinScope scope, V1.PinOptions requested, long bytes)
    {
        var given = Pin.WithOptions(default, requested.ToModel());
        var (pin, onlyIfRepeated) = scope.Owner is { } owner ? pins.Owned.PlanUploadPreview(owner, given, bytes) : (given, false);
        return (Preview(pin), onlyIfRepeated);
    }

    private V1.PreviewAllocationResponse Preview(Pin pin)
    {
        var options = planner.CompleteOptions(pin);
        var peers = options.Replication.IsAllPeers ? peerset.ReachablePeers() : Allocate(options);
        return new V1.PreviewAllocationResponse
        {
            Peers = { peers.Select(reader.GetName) },
            Needed = Math.Max(1, options.Replication.Minimum),
        };
    }

    private IReadOnlyList<PeerId> Allocate(PinOptions options)
    {
        var view = placement.CreateView();
        var metrics = allocator.GetMetrics();
        var rule = view.GetRule(Pin.WithOptions(default, options));

        // With a minimum of 1 the allocator returns as many peers as it finds, and the caller sees whether they are enough.
        var request = new AllocationRequest(options.Replication with { Minimum = 1 })
        {
            Priority = options.UserAllocations ?? [],
            Eligible = view.CanReceive,
            IsCollecting = peerset.IsCollecting,
            Rule = rule,
        };
        var hasCandidate = metrics.Peers.Any(peer => view.CanReceive(peer) && rule.Admits(peer, []));
        return hasCandidate ? Allocator.Allocate(request, metrics, random) : [];
    }
}
