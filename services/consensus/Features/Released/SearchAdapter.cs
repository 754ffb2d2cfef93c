using Cluster.Consensus.Search;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Consensus.Released;

/// <summary>The released contract <c>SearchService</c>. The gateway still calls <c>CheckUnpins</c> during a wait.</summary>
internal sealed class SearchAdapter(PinQueries pins) : SearchService.SearchServiceBase
{
    public override Task<SearchPinsResponse> SearchPins(SearchPinsRequest request, ServerCallContext context) =>
        pins.SearchAsync(context.GetScope(), request, context.CancellationToken);

    public override Task<CountPinsResponse> CountPins(CountPinsRequest request, ServerCallContext context) =>
        pins.CountAsync(context.GetScope(), request, context.CancellationToken);

    public override Task<CheckUnpinsResponse> CheckUnpins(CheckUnpinsRequest request, ServerCallContext context) =>
        pins.CheckUnpinsAsync(context.GetScope(), request, context.CancellationToken);
}
