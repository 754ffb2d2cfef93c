using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Consensus.Links;

/// <summary>The contract <c>ipfscluster.v1.ReaderService</c>.</summary>
internal sealed class ReaderApiService(SignedLinks links, ReadablePins pins) : ReaderService.ReaderServiceBase
{
    public override Task<VerifyLinkResponse> VerifyLink(VerifyLinkRequest request, ServerCallContext context) =>
        links.VerifyAsync(request.Token, context.CancellationToken);

    public override async Task<CheckOwnerResponse> CheckOwner(CheckOwnerRequest request, ServerCallContext context) =>
        new() { Keeps = await pins.IsKeptAsync(request.User, request.Cid.ToCid(), context.CancellationToken) };
}
