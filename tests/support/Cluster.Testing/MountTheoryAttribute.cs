using Xunit;

namespace Cluster.Testing;

/// <summary>A theory that is skipped where a <see cref="MountFactAttribute"/> is.</summary>
public sealed class MountTheoryAttribute : TheoryAttribute
{
    public MountTheoryAttribute() => Skip = new MountFactAttribute().Skip;
}
