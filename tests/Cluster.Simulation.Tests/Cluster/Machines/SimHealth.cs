using Grpc.Core;
using Grpc.Health.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Answers the probes with which a watch finds out whether a service of the same peer is alive.</summary>
internal sealed class SimHealth : Grpc.Health.V1.Health.HealthBase
{
    public override Task<HealthCheckResponse> Check(HealthCheckRequest request, ServerCallContext context) =>
        Task.FromResult(new HealthCheckResponse { Status = HealthCheckResponse.Types.ServingStatus.Serving });
}
