using Cluster.Testing.LocalIpfs;

namespace Cluster.Deployment.Tests;

/// <summary>The dashboard in <c>deploy/grafana</c>, checked by the types that Grafana's makers publish.</summary>
[Trait("Category", "Long")]
public sealed class DashboardTests
{
    [Fact]
    public async Task The_dashboard_has_only_fields_that_Grafana_knows()
    {
        var folder = Path.Combine(RepositoryPaths.Root, "tests", "Cluster.Deployment.Tests", "grafana");
        await Command.RunAsync("npm", ["ci", "--prefix", folder, "--ignore-scripts", "--no-audit", "--no-fund"]);
        Assert.Empty(await Command.RunAsync("node", [Path.Combine(folder, "check.mjs"), Path.Combine(RepositoryPaths.Root, "deploy", "grafana", "ipfs-cluster.json")]));
    }
}
