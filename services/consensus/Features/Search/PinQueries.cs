using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Search;

/// <summary>Searches pins and reads their progress. Each method first waits until the pinset is current, if that is possible.</summary>
internal sealed class PinQueries(
    IConsensus consensus, TimedCensus timed, PinCounter counter, LocalPinReads reads, UnpinCheckerFactory unpins, TimeProvider timeProvider)
{
    public async Task<V1.SearchPinsResponse> SearchAsync(PinScope scope, V1.SearchPinsRequest request, CancellationToken cancellationToken)
    {
        if (scope.Owner is { } owner)
        {
            if (request.Owner.Length > 0 && request.Owner != owner)
                return new V1.SearchPinsResponse();
            request.Owner = owner;
        }

        // The search for one CID promises every acknowledged change, as "pin ls CID" does.
        var mayLag = false;
        if (request.Cid.IsEmpty)
            mayLag = await consensus.SynchronizeForReadAsync(cancellationToken) == Freshness.MayLag;
        else
            await consensus.SynchronizeAsync(cancellationToken);
        using var snapshot = consensus.State.CreateSnapshot();
        var search = new PinSearch(snapshot, consensus.State.Sites.Current, request, timed.Census, timeProvider);
        var response = await search.RunAsync(cancellationToken);
        response.MayLag = mayLag;
        return response;
    }

    public async Task<V1.CountPinsResponse> CountAsync(PinScope scope, V1.CountPinsRequest request, CancellationToken cancellationToken)
    {
        CopyLimits.ThrowIfTooMany(request.Cids.Count);
        Cid[] cids = [.. request.Cids.Select(cid => cid.ToCid())];
        await reads.SynchronizeAsync(cids, cancellationToken);
        return new V1.CountPinsResponse { Counts = { await counter.CountAsync(scope, cids, cancellationToken) } };
    }

    public async Task<V1.CheckUnpinsResponse> CheckUnpinsAsync(
        PinScope scope, V1.CheckUnpinsRequest request, CancellationToken cancellationToken)
    {
        CopyLimits.ThrowIfTooMany(request.Pins.Count);
        await consensus.SynchronizeAsync(cancellationToken);
        var checks = await unpins.Create().CheckAsync(scope, request.Pins, cancellationToken, request.MayStay);
        return new V1.CheckUnpinsResponse { Checks = { checks } };
    }
}
