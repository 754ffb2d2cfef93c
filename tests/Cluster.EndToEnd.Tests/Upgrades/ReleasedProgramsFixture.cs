using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Upgrades;

/// <summary>The programs of the last release: those in <c>CLUSTER_RELEASED_OUT</c>, or else built from the history.</summary>
public sealed class ReleasedProgramsFixture : IAsyncLifetime
{
    public string Service { get; private set; } = "";

    public async ValueTask InitializeAsync() =>
        Service = Path.Combine(RepositoryPaths.FromVariable("CLUSTER_RELEASED_OUT") ?? await BuildAsync(), "ipfs-cluster-service");

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    /// <summary>Upgrades all but the last peer of a cluster that began with the last release, which cannot open our data.</summary>
    public static async Task UpgradeAllButLastAsync(LocalCluster cluster)
    {
        foreach (var peer in cluster.Peers.SkipLast(1))
        {
            await peer.StopDaemonAsync();
            peer.Program = PublishedPrograms.Service;
            await peer.StartDaemonAsync();
        }

        await cluster.WaitUntilCompleteAsync();
    }

    /// <summary>Makes a quick build of an earlier release, for a test that migrates its data.</summary>
    /// <remarks>Name the commit in <c>tests/tools/step</c> too, so that it is built before the tests compete for the processor.</remarks>
    public static async Task<string> BuildServiceAsync(string commit) => Path.Combine(await BuildAsync(commit), "ipfs-cluster-service");

    private static async Task<string> BuildAsync(params string[] release)
    {
        var script = Path.Combine(RepositoryPaths.Root, "tests", "tools", "released-programs");
        var (code, output) = await PublishedPrograms.RunAsync(script, release);
        Assert.True(code == 0, $"{script}: {output}");

        // The build's messages arrive on another stream, so the directory need not be the last line.
        return Assert.Single(output.Split('\n'), Directory.Exists);
    }
}
