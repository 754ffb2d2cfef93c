using Cluster.Testing.LocalIpfs;
using Xunit;

namespace Cluster.Testing;

/// <summary>A theory that needs Kubo itself, and is skipped without it.</summary>
public sealed class KuboTheoryAttribute : TheoryAttribute
{
    public KuboTheoryAttribute()
    {
        if (!KuboCommand.IsInstalled)
            Skip = "Needs Kubo.";
    }
}
