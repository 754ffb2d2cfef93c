using Cluster.Consensus.Copies;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Consensus.Released;

/// <summary>The released contract <c>CensusService</c>.</summary>
internal sealed class CensusAdapter(CopyQueries copies) : CensusService.CensusServiceBase
{
    public override Task<CountCopiesResponse> CountCopies(CountCopiesRequest request, ServerCallContext context) =>
        copies.CountAsync(request, context.CancellationToken);

    public override Task ListCopies(
        ListCopiesRequest request, IServerStreamWriter<ListCopiesResponse> responseStream, ServerCallContext context) =>
        copies.ListAsync(request, async page =>
        {
            await responseStream.WriteAsync(page, context.CancellationToken);
            return true;
        }, context.CancellationToken);

    public override async Task<GetCopiesResponse> GetCopies(GetCopiesRequest request, ServerCallContext context) =>
        new() { Pin = await copies.GetAsync(request.Cid.ToCid(), context.CancellationToken) };

    public override async Task<ListPeerNamesResponse> ListPeerNames(ListPeerNamesRequest request, ServerCallContext context) =>
        new() { Peers = { await copies.ListPeerNamesAsync(context.CancellationToken) } };
}
