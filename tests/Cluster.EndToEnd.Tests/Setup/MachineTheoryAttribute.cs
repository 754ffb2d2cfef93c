namespace Cluster.EndToEnd.Tests.Setup;

/// <summary>A theory that needs both Kubo and network namespaces.</summary>
internal sealed class MachineTheoryAttribute : TheoryAttribute
{
    public MachineTheoryAttribute() => Skip = new MachineFactAttribute().Skip;
}
