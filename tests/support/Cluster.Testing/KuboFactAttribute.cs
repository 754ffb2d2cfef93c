using Cluster.Testing.LocalIpfs;
using Xunit;

namespace Cluster.Testing;

/// <summary>A fact that needs Kubo itself, and is skipped without it.</summary>
public sealed class KuboFactAttribute : FactAttribute
{
    public KuboFactAttribute()
    {
        if (!KuboCommand.IsInstalled)
            Skip = "Needs Kubo.";
    }
}
