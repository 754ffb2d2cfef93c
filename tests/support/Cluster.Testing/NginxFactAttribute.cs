using Cluster.Testing.LocalIpfs;
using Cluster.Testing.Services;
using Xunit;

namespace Cluster.Testing;

/// <summary>A fact that needs nginx and Kubo, and is skipped without them.</summary>
public sealed class NginxFactAttribute : FactAttribute
{
    public NginxFactAttribute()
    {
        if (!File.Exists(NginxProcess.Executable) || !KuboCommand.IsInstalled)
            Skip = "Needs nginx and Kubo.";
    }
}
