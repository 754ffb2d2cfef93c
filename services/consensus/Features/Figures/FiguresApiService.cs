using Cluster.Consensus.Allocation;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.PinningService;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Figures;

/// <summary>The contract <c>FiguresService</c>.</summary>
public sealed class FiguresApiService(
    IConsensus consensus, IPinAllocator allocator, PlacementReader placement, PeerFiguresReader reader, PinPlanner planner,
    PinOperations pins, PeersetService peerset, ExpiryDiagnosis expiry, ListIndexWorker listIndex) : V1.FiguresService.FiguresServiceBase
{
    /// <inheritdoc/>
    public override async Task<V1.GetFiguresResponse> GetFigures(V1.GetFiguresRequest request, ServerCallContext context)
    {
        var figures = new V1.GetFiguresResponse
        {
            Peers = { await reader.ReadAsync(context.CancellationToken) },
            Pins = (ulong)consensus.State.CountListedPins(),
            Consensus = consensus.Kind,
            UnservedSites = { UnservedSites.List(consensus.State.Sites.Current) },
            UnjoinedAddresses = { await reader.GetUnjoinedAddressesAsync(context.CancellationToken) },
            ExpiryObstacle = await expiry.RunAsync(context.CancellationToken) is { } found ? $"{found.Description} {found.Cure}" : "",
        };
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

    /// <inheritdoc/>
    public override Task<V1.PreviewAllocationResponse> PreviewAllocation(V1.PreviewAllocationRequest request, ServerCallContext context)
    {
        var pin = Pin.WithOptions(default, request.Options.ToModel());
        var options = planner.CompleteOptions(context.GetScope().Owner is { } owner ? pins.Owned.PlanPreview(owner, pin) : pin);
        var peers = options.Replication.IsAllPeers ? peerset.ReachablePeers() : Allocate(options);
        return Task.FromResult(new V1.PreviewAllocationResponse
        {
            Peers = { peers.Select(reader.GetName) },
            Needed = Math.Max(1, options.Replication.Minimum),
        });
    }

    private IReadOnlyList<PeerId> Allocate(PinOptions options)
    {
        var (view, metrics) = (placement.CreateView(), allocator.GetMetrics());
        PeerId[] candidates = [.. metrics.Peers.Where(view.CanReceive)];
        var request = new AllocationRequest(options.Replication) { Priority = options.UserAllocations ?? [], Eligible = view.CanReceive };
        return candidates.Length < options.Replication.Minimum ? candidates : Allocator.Allocate(request, metrics, Random.Shared);
    }
}
