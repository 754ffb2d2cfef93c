using Cluster.Hosting.Clients;
using Grpc.Health.V1;
using Libp2p.Transfers;

namespace Cluster.Consensus.Copies;

/// <summary>The signs of life of the local connector, which all reads from it share. Thread-safe.</summary>
internal sealed class ConnectorLiveness(Health.HealthClient connector, TimeProvider timeProvider) : ILiveness
{
    private readonly ProbedLiveness _probed = ServiceLiveness.Create(connector, timeProvider);

    public TimeSpan Silence => _probed.Silence;

    public void Probe() => _probed.Probe();
}
