using Grpc.Core;
using Grpc.Health.V1;
using Libp2p.Transfers;

namespace Cluster.Hosting.Clients;

/// <summary>Probes another service of this peer with a gRPC health check.</summary>
public static class ServiceLiveness
{
    /// <summary>Creates the liveness of a service. Keep one for each service, so that its transfers share their probes.</summary>
    public static ProbedLiveness Create(CallInvoker service, TimeProvider timeProvider) =>
        Create(new Grpc.Health.V1.Health.HealthClient(service), timeProvider);

    /// <inheritdoc cref="Create(CallInvoker, TimeProvider)"/>
    public static ProbedLiveness Create(Grpc.Health.V1.Health.HealthClient health, TimeProvider timeProvider)
    {
        return new(ProbeAsync, timeProvider);

        async Task<bool> ProbeAsync(CancellationToken cancellationToken)
        {
            try
            {
                await health.CheckAsync(new HealthCheckRequest(), cancellationToken: cancellationToken);
                return true;
            }
            catch (RpcException error)
            {
                return error.StatusCode is not (StatusCode.Unavailable or StatusCode.Cancelled or StatusCode.DeadlineExceeded);
            }
        }
    }
}
