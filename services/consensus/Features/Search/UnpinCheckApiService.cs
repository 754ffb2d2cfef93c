using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Consensus.Search;

/// <summary>The contract <c>ipfscluster.v1.SearchService</c>, which the gateway calls while a client waits for unpins.</summary>
internal sealed class UnpinCheckApiService(PinQueries pins) : SearchService.SearchServiceBase
{
    public override Task<CheckUnpinsResponse> CheckUnpins(CheckUnpinsRequest request, ServerCallContext context) =>
        pins.CheckUnpinsAsync(context.GetScope(), request, context.CancellationToken);
}
