namespace Cluster.Deployment.Tests;

/// <summary>Starts each benchmark once with tiny sizes, so that none decays unseen. The figures are not judged.</summary>
public sealed class BenchmarkTests(ITestOutputHelper output)
{
    // The benchmarks use fixed ports, and one that fails may leave processes behind.
    private static readonly string[] Namespaces = ["--net", "--pid", "--mount-proc", "--kill-child"];

    private static readonly Dictionary<string, string> Scripts = new()
    {
        ["api"] = "COUNT=1000 MIB=1 PINS=5000 bench/api",
        ["backup"] = "bench/backup 16 100 200",
        ["backup-growth"] = "bench/backup-growth 1000",
        ["cluster"] = "bench/cluster 200",
        ["compare"] = "ROUNDS=1 LISTED=100 PINS=1000 MIB=1 LARGE_MIB=4 FILES=100 BLOCKS=100 bench/compare \"$CLUSTER_OUT\"{,}",
        ["console"] = "bench/console 5000",
        ["copies"] = "PINS=1000 FILES=8 MIB=1 IDLE=1 CLUSTER_REPLICAS_RELEASEDELAY=0s bench/copies",
        ["crowd"] = "SCALE=0.02 bench/crowd",
        ["deltas"] = "bench/deltas 100",
        ["folders"] = "bench/folders 300 3 2",
        ["far-peers"] = "bench/far-peers 10 1",
        ["gateway"] = "bench/gateway 4 1 1 && bench/gateway links 1",
        ["growth"] = "bench/growth 1000",
        ["ipfs"] = "bench/ipfs 1 2 100",
        ["large"] = "SHAPES=small bench/large 1000",
        ["mirror"] = "bench/mirror 300 1",
        ["modest"] = "bench/modest 20 2 5 1",
        ["peers"] = "bench/peers 4 20",
        ["pinning"] = "bench/pinning 200",
        ["raft"] = "bench/raft 200",
        ["resumable"] = "bench/resumable 2 1",
        ["unpins"] = "PINS=100 bench/unpins \"$CLUSTER_OUT\"{,}",
        ["users"] = "REQUESTS=1000 bench/users",
        ["whole"] = "bench/whole \"$CLUSTER_OUT\" docs 4",
        ["Cluster.Benchmarks"] = "dotnet bench/Cluster.Benchmarks/bin/Release/net11.0/Cluster.Benchmarks.dll",
        ["Libp2p.Benchmarks"] = "dotnet bench/Libp2p.Benchmarks/bin/Release/net11.0/Libp2p.Benchmarks.dll 0.2",
    };

    public static TheoryData<string> Names => [.. Scripts.Keys];

    [Fact]
    public void Every_benchmark_has_a_tiny_run()
    {
        var names = new DirectoryInfo(Path.Combine(RepositoryPaths.Root, "bench")).GetFileSystemInfos().Select(entry => entry.Name);

        Assert.Equal(names.Except(["README.md", "support", "Cluster.LoadTest"]).Order(), Scripts.Keys.Order());
    }

    [RootTheory]
    [Trait("Category", "Long")]
    [MemberData(nameof(Names))]
    public async Task A_benchmark_runs_to_its_end_and_prints_figures(string name)
    {
        var (code, figures, error) = await Command.TryRunAsync(
            "unshare",
            [.. Namespaces, "bash", "-c", $"ip link set lo up && {Scripts[name]}"],
            new Dictionary<string, string> { ["CLUSTER_OUT"] = Command.Programs, ["NO_BUILD"] = "1", ["DURATION"] = "1", ["REST"] = "1" },
            TimeSpan.FromMinutes(12));

        output.WriteLine(figures + error);
        Assert.Equal(0, code);
        Assert.Matches(@"\d", figures);
    }

    private sealed class RootTheoryAttribute : TheoryAttribute
    {
        public RootTheoryAttribute()
        {
            if (!Environment.IsPrivilegedProcess)
                Skip = "Needs root.";
        }
    }
}
