using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Search;

/// <summary>The contract <c>SearchService</c>. Each method waits until the pinset is current, and leaves the work to one class.</summary>
internal sealed class SearchApiService(
    IConsensus consensus, TimedCensus timed, PinCounter counter, UnpinCheckerFactory unpins, TimeProvider timeProvider)
    : V1.SearchService.SearchServiceBase
{
    /// <inheritdoc/>
    public override async Task<V1.SearchPinsResponse> SearchPins(V1.SearchPinsRequest request, ServerCallContext context)
    {
        if (context.GetScope().Owner is { } owner)
        {
            if (request.Owner.Length > 0 && request.Owner != owner)
                return new V1.SearchPinsResponse();
            request.Owner = owner;
        }

        await consensus.SynchronizeAsync(context.CancellationToken);
        using var snapshot = consensus.State.CreateSnapshot();
        var search = new PinSearch(snapshot, consensus.State.Sites.Current, request, timed.Census, timeProvider);
        return await search.RunAsync(context.CancellationToken);
    }

    /// <inheritdoc/>
    public override async Task<V1.CountPinsResponse> CountPins(V1.CountPinsRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Cids.Count);
        Cid[] cids = [.. request.Cids.Select(cid => cid.ToCid())];
        await consensus.SynchronizeAsync(context.CancellationToken);
        return new V1.CountPinsResponse { Counts = { await counter.CountAsync(context.GetScope(), cids, context.CancellationToken) } };
    }

    /// <inheritdoc/>
    public override async Task<V1.CheckUnpinsResponse> CheckUnpins(V1.CheckUnpinsRequest request, ServerCallContext context)
    {
        CopyLimits.ThrowIfTooMany(request.Pins.Count);
        await consensus.SynchronizeAsync(context.CancellationToken);
        var checks = await unpins.Create().CheckAsync(context.GetScope(), request.Pins, context.CancellationToken);
        return new V1.CheckUnpinsResponse { Checks = { checks } };
    }
}
