namespace Cluster.Simulation.Tests.Clusters;

// The histories of clusters in several regions, with the default delays of the product.
internal sealed partial class ScriptedScenario
{
    private static int CountRegions(Script script) => script switch
    {
        Script.RegionFlaps => 2,
        Script.LinkBetweenRegionsBreaks => 3,
        _ => 1,
    };

    /// <summary>The smaller region is cut off again while the replacements are still leaving, and later after they have left.</summary>
    private async Task FlapRegionAsync()
    {
        var regions = new RegionScenario(cluster);
        await regions.PinAsync();
        await regions.FlapAsync(cluster.Machines[1].Region, pause: 5);
        await regions.FlapAsync(cluster.Machines[1].Region, pause: 120);
    }

    /// <summary>Each link breaks in turn, so that the coordinator is at the end of some.</summary>
    private async Task BreakLinksAsync()
    {
        var regions = new RegionScenario(cluster);
        await regions.PinAsync();
        foreach (var isOneWay in new[] { false, true })
        {
            for (var first = 0; first < 3; first++)
                await regions.BreakLinkAsync(cluster.Machines[first].Region, cluster.Machines[first + 1].Region, isOneWay, seconds: 60);
        }
    }
}
