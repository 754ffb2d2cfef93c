using Cluster.Contracts.Api.V1;
using Grpc.Core;

namespace Cluster.Consensus.Links;

/// <summary>The contract <c>ipfscluster.api.v1.LinkService</c>. The gateway checks the caller's role and relays it.</summary>
internal sealed class LinkApiService(SignedLinks links) : LinkService.LinkServiceBase
{
    public override Task<Link> CreateLink(CreateLinkRequest request, ServerCallContext context) =>
        links.CreateAsync(context.GetCaller()?.KeyId, request, context.CancellationToken);
}
