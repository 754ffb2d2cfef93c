namespace Cluster.EndToEnd.Tests.Upgrades;

/// <summary>The programs of the last release: those in <c>CLUSTER_RELEASED_OUT</c>, or else built from the history.</summary>
public sealed class ReleasedProgramsFixture : IAsyncLifetime
{
    public string Service { get; private set; } = "";

    public async Task InitializeAsync() =>
        Service = Path.Combine(RepositoryPaths.FromVariable("CLUSTER_RELEASED_OUT") ?? await BuildAsync([], []), "ipfs-cluster-service");

    public Task DisposeAsync() => Task.CompletedTask;

    /// <summary>Makes a quick build of an earlier release, for a test of a peer that lacks a feature.</summary>
    public static async Task<string> BuildServiceAsync(string commit) =>
        Path.Combine(await BuildAsync([commit], ["--quick"]), "ipfs-cluster-service");

    private static async Task<string> BuildAsync(string[] release, string[] options)
    {
        var sources = await RunAsync(Path.Combine(RepositoryPaths.Root, "tests", "tools", "last-release"), release);
        var programs = Path.Combine(sources, "out");

        // The release would fail to build if an advisory for one of its packages has been published since.
        if (!Directory.Exists(programs))
            await RunAsync("env", ["NuGetAudit=false", Path.Combine(sources, "build"), .. options]);
        return programs;
    }

    private static async Task<string> RunAsync(string script, params string[] arguments)
    {
        var (code, output) = await PublishedPrograms.RunAsync(script, arguments);
        Assert.True(code == 0, $"{script}: {output}");
        return output.Trim();
    }
}
