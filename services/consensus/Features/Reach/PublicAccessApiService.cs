using Cluster.Consensus.Sites;
using Cluster.Contracts.Api.V1;
using Grpc.Core;

namespace Cluster.Consensus.Reach;

/// <summary>The contract <c>ipfscluster.api.v1.PublicAccessService</c>. The gateway checks the caller's role and relays it.</summary>
internal sealed class PublicAccessApiService(PublicAccessChecker checker) : PublicAccessService.PublicAccessServiceBase
{
    public override Task<PublicAccess> CheckPublicAccess(CheckPublicAccessRequest request, ServerCallContext context) => request switch
    {
        { Cid: "", ForceSearch: true } => throw Invalid("a search needs a CID: give that of a pin"),
        { Cid: "" } => checker.CheckPeersAsync(request.Local, context.CancellationToken),
        { Local: true } => throw Invalid("give a CID or local, not both"),

        // A forced search can crash an IPFS daemon, which a user who may only read must not be able to cause.
        { ForceSearch: true } when !context.GetScope().MayWritePinset =>
            throw new ClusterException(ClusterErrorKind.Denied, $"{Contracts.Denials.Forbidden}only administrators can force a search"),
        _ => checker.CheckPinAsync(SiteApiService.ParseCid(request.Cid), request.ForceSearch, context.CancellationToken),
    };

    private static ClusterException Invalid(string text) => new(ClusterErrorKind.InvalidArgument, text);
}
