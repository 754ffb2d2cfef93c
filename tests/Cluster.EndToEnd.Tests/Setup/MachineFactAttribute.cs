using Libp2p.Tests.Networks;

namespace Cluster.EndToEnd.Tests.Setup;

/// <summary>A test that needs both Kubo and network namespaces.</summary>
internal sealed class MachineFactAttribute : FactAttribute
{
    public MachineFactAttribute() => Skip = new NetworkFactAttribute().Skip ?? new KuboFactAttribute().Skip;
}
