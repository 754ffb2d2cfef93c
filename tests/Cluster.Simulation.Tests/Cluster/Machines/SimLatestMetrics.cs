using Cluster.Consensus.Metrics;
using Cluster.Contracts;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Returns the metrics that a peer has received, from which a failed add takes the names of the peers.</summary>
internal sealed class SimLatestMetrics(MetricCache metrics) : V1.Monitor.MonitorBase
{
    public override Task<V1.LatestResponse> Latest(V1.LatestRequest request, ServerCallContext context) =>
        Task.FromResult(new V1.LatestResponse { Metrics = { metrics.Latest(request.Name).Select(static metric => metric.ToMessage()) } });
}
