using Cluster.Contracts.V1;
using Cluster.Monitor.Series;
using Grpc.Core;

namespace Cluster.Monitor.Services;

/// <summary>The contract <c>SeriesService</c>.</summary>
public sealed class SeriesApiService(SeriesWorker worker) : SeriesService.SeriesServiceBase
{
    /// <inheritdoc/>
    public override Task<ReadSeriesResponse> ReadSeries(ReadSeriesRequest request, ServerCallContext context) =>
        worker.ReadAsync(request, context.CancellationToken);
}
