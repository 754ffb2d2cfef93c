using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>Answers the call <c>Allocation</c>, whether it comes alone or in a batch.</summary>
public sealed class AllocationReader(PinOperations operations, LocalPinReads reads)
{
    /// <summary>Returns the pin that the request asks for, or null.</summary>
    public ValueTask<Pin?> FindAsync(PinScope scope, V1.AllocationRequest request, CancellationToken cancellationToken) => request switch
    {
        { OwnClaim: true } => operations.FindClaimAsync(scope, request.Cid.ToCid(), cancellationToken),
        { WithoutMajority: true } => FindWithoutMajorityAsync(scope, request.Cid.ToCid(), cancellationToken),
        _ => operations.FindAsync(scope, request.Cid.ToCid(), cancellationToken),
    };

    private async ValueTask<Pin?> FindWithoutMajorityAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        await reads.SynchronizeAsync([cid], cancellationToken);
        return operations.FindReadable(scope, cid);
    }
}
