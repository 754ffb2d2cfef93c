using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>Answers the call <c>Allocation</c>, whether it comes alone or in a batch.</summary>
public sealed class AllocationReader(PinOperations operations, LocalPinReads reads, PinStore state)
{
    /// <summary>Returns the pin that the request asks for, or null.</summary>
    public ValueTask<Pin?> FindAsync(PinScope scope, V1.AllocationRequest request, CancellationToken cancellationToken) => request switch
    {
        { OwnClaim: true } => operations.FindClaimAsync(scope, request.Cid.ToCid(), cancellationToken),
        { WithoutMajority: true } => FindWithoutMajorityAsync(scope, request.Cid.ToCid(), cancellationToken),
        _ => FindShownAsync(scope, request.Cid.ToCid(), cancellationToken),
    };

    private async ValueTask<Pin?> FindShownAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        var pin = await operations.FindAsync(scope, cid, cancellationToken);
        if (scope.Owner is not null || pin is null || !RequestedContent.IsMarked(pin))
            return pin;
        using var snapshot = state.CreateSnapshot();
        return snapshot.Requests.ShowExpiry(pin);
    }

    private async ValueTask<Pin?> FindWithoutMajorityAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        await reads.SynchronizeAsync([cid], cancellationToken);
        return operations.FindReadable(scope, cid);
    }
}
