using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Unpins beside Kubo while one of three members is down.</summary>
[Trait("Category", "Long")]
public sealed class SpareCopiesTests
{
    private const int MetricsPortOffset = 4;

    [KuboFact]
    public async Task Removed_content_waits_for_a_missing_member_unless_it_is_purged()
    {
        await using var cluster = await ClusterBuilder.Peers(3).WithoutRepinning().With(PeerSettings.EnableStats).StartAsync();
        var first = cluster.Members[0];
        var (kept, purged) = (await PinAsync(cluster), await PinAsync(cluster));
        await cluster.Members[2].Peer.StopDaemonAsync();

        await first.Peer.UnpinAsync(kept);
        await first.Peer.UnpinAsync(purged);
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () =>
            await RunAsync("health", "spare") is var table && table.Contains("it sends no pings") ? null : table);
        Assert.Contains(": not purged: it cannot be reached", await RunAsync("pin", "purge", purged));
        await UntilUnpinnedAsync(cluster, purged);
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () =>
            await RunAsync("health", "spare", "--list") is var list && list.Contains($"{kept}  peer1  member peer3 has not") ? null : list);
        var metrics = await first.Peer.Http.GetStringAsync($"http://127.0.0.1:{first.Peer.RestPort + MetricsPortOffset}/metrics");
        Assert.Contains("ipfscluster_copies_spare{reason=\"member\"} 1", metrics);
        Assert.Equal("unpinned", (await first.Peer.StatusAsync(kept))[first.Id]);
        Assert.True(await first.Ipfs.HasPinAsync(kept));

        await cluster.Members[2].Peer.StartDaemonAsync();
        await UntilUnpinnedAsync(cluster, kept);

        async Task<string> RunAsync(params string[] words) => (await PublishedPrograms.RunAsync(
            PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{first.Peer.RestPort}", .. words])).Output;
    }

    [KuboFact]
    public async Task In_Raft_mode_no_deletion_waits_for_a_missing_member()
    {
        await using var cluster = await ClusterBuilder.Peers(3).WithMode("raft").WithoutRepinning().StartAsync();
        var cid = await PinAsync(cluster);
        await cluster.Members[2].Peer.StopDaemonAsync();

        await cluster.Members[0].Peer.UnpinAsync(cid);

        await UntilUnpinnedAsync(cluster, cid);
    }

    private static async Task<string> PinAsync(LocalCluster cluster)
    {
        var first = cluster.Members[0];
        var cid = await first.Ipfs.AddFileAsync(IpfsContent.CreateFile(1000));
        await first.Peer.PinAsync(cid);
        await Eventually.HoldsAsync(async () => (await first.Peer.StatusAsync(cid))[first.Id] == "pinned", $"{cid} is pinned");
        return cid;
    }

    private static Task UntilUnpinnedAsync(LocalCluster cluster, string cid) => Eventually.HoldsAsync(
        TimeSpan.FromMinutes(2), async () => await cluster.Members[0].Ipfs.HasPinAsync(cid) ? $"{cid} is pinned" : null, cluster.Logs);
}
