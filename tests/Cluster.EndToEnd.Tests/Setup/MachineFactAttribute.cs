using Libp2p.Tests.Networks;

namespace Cluster.EndToEnd.Tests.Setup;

/// <summary>A test that needs Kubo, network namespaces, and any further programs that it names.</summary>
internal sealed class MachineFactAttribute : FactAttribute
{
    public MachineFactAttribute(params string[] programs) =>
        Skip = new NetworkFactAttribute().Skip ?? new KuboFactAttribute().Skip ?? new ProgramFactAttribute(programs).Skip;
}
