using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>The answers about stops and lost content, judged by the bytes that each Kubo has after garbage collection.</summary>
public sealed class SafeStopTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [KuboFact, Trait("Category", "Slow"), Trait("Category", "Main")]
    public Task A_drained_peer_leaves_a_whole_copy_of_a_pin_on_all_peers() => DrainBesideRotAsync("crdt", string.Empty);

    [KuboTheory, Trait("Category", "Long")]
    [InlineData("raft", "")]
    [InlineData("raft", "replication-min=1&replication-max=2")]
    [InlineData("crdt", "replication-min=1&replication-max=2")]
    public Task A_drained_peer_leaves_a_whole_copy(string mode, string factors) => DrainBesideRotAsync(mode, factors);

    [KuboTheory, Trait("Category", "Long")]
    [InlineData("crdt", "")]
    [InlineData("raft", "replication=2")]
    public async Task A_peer_may_stop_only_after_the_other_copy_is_whole(string mode, string factors)
    {
        await using var cluster = await StartAsync(mode, mode == "raft" ? 3 : 2);
        var (staying, leaving) = (cluster.Members[0], cluster.Members[1]);
        var holders = mode == "raft" ? $"&user-allocations={staying.Id},{leaving.Id}" : "";
        var (cid, file) = await PinWithRotAsync(cluster, factors + holders);
        await RunAsync(staying, 0, "peers ok-to-stop peer2");
        await leaving.Ipfs.KillAsync();
        Assert.Equal(1, await new[] { staying.Ipfs }.CountCopiesAsync(cid, file));
    }

    [KuboTheory, Trait("Category", "Long")]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task A_silent_peer_with_the_only_copy_is_not_drained_and_its_loss_is_not_pending(string mode)
    {
        await using var cluster = await StartAsync(mode, 2);
        var (other, holder) = (cluster.Members[0], cluster.Members[1]);
        var file = IpfsContent.CreateFile();
        var cid = await holder.Ipfs.AddFileAsync(file);
        await other.Peer.PinAsync(cid, $"replication=1&user-allocations={holder.Id}");
        await UntilAsync(cluster, async () => (await other.Peer.StatusAsync(cid))[holder.Id] == "pinned");

        // The disk is replaced: the peer keeps its identity, but neither its index nor the blocks.
        await holder.Peer.StopDaemonAsync();
        Directory.Delete(Path.Combine(holder.Peer.Folder, "tracker"), recursive: true);
        await holder.Ipfs.CallAsync($"pin/rm?arg={cid}");
        Assert.Equal(0, await cluster.Members.Select(member => member.Ipfs).CountCopiesAsync(cid, file));
        await RunAsync(other, 1, "peers ok-to-stop peer2");
        await holder.Peer.StartDaemonAsync();
        await UntilAsync(cluster, async () => (await other.Peer.StatusAsync(cid))[holder.Id] == "pinning");
        Assert.Contains("UNAVAILABLE", await RunAsync(other, 1, $"health copies {cid}"));

        await holder.Ipfs.KillAsync();
        Assert.Contains("blocked", await RunAsync(other, 1, "peers drain peer2 --wait"));
    }

    [KuboFact, Trait("Category", "Long")]
    public async Task A_peer_that_is_cut_off_takes_no_copy_away()
    {
        await using var cluster = await ClusterBuilder.Peers(3).StartAsync();
        var (first, second, lone) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        var (elsewhere, everywhere) = (IpfsContent.CreateFile(), IpfsContent.CreateFile());
        var (single, triple) = (await first.Ipfs.AddFileAsync(elsewhere), await first.Ipfs.AddFileAsync(everywhere));
        await first.Peer.PinAsync(single, $"replication=1&user-allocations={first.Id}");
        await first.Peer.PinAsync(triple, "replication-min=2&replication-max=3");
        await UntilAsync(cluster, async () => (await first.Peer.StatusAsync(triple)).Values.Count(status => status == "pinned") == 3);
        var before = await cluster.SamePinsetAsync(Timeout);

        // A repair replaces every missing holder without delay, so its end shows that the lone peer has made all its plans.
        cluster.Separate(LinkState.Cut, lone);
        await UntilAsync(cluster, async () => (await lone.Peer.LinesAsync("peers")).Length == 1);
        Assert.Contains("no majority", await RunAsync(lone, 1, "repair --wait"));
        cluster.Heal();
        await cluster.WaitUntilCompleteAsync();

        Assert.Equal(before, await cluster.SamePinsetAsync(Timeout));
        Assert.Equal(3, await cluster.Members.Select(member => member.Ipfs).CountCopiesAsync(triple, everywhere));
        Assert.Equal(1, await new[] { first.Ipfs }.CountCopiesAsync(single, elsewhere));
        Assert.Equal(0, await new[] { second.Ipfs, lone.Ipfs }.CountCopiesAsync(single, elsewhere));
    }

    [KuboFact, Trait("Category", "Long")]
    public async Task A_peer_that_has_not_reached_its_cluster_is_not_healthy_and_saves_a_join_at_once()
    {
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        var founder = cluster.Members[0];
        await founder.Peer.StopDaemonAsync();
        var joiner = await cluster.JoinAsync(founder);
        Assert.Contains("PROBLEM_TYPE_NOT_JOINED", await ReadOverviewAsync());

        await joiner.Peer.KillDaemonAsync();
        await founder.Peer.StartDaemonAsync();
        await joiner.Peer.StartDaemonAsync("--bootstrap", founder.Address);
        await UntilAsync(cluster, async () => joiner.Peer.Log.Contains("joined") && !(await ReadOverviewAsync()).Contains("NOT_JOINED"));
        Assert.Contains(founder.Id, await File.ReadAllTextAsync(Path.Combine(joiner.Peer.Folder, "peerstore")));

        Task<string> ReadOverviewAsync() => joiner.Peer.Http.GetStringAsync(new Uri("api/v1/overview", UriKind.Relative));
    }

    private static async Task DrainBesideRotAsync(string mode, string factors)
    {
        await using var cluster = await StartAsync(mode, 2);
        var (staying, leaving) = (cluster.Members[0], cluster.Members[1]);
        var (cid, file) = await PinWithRotAsync(cluster, factors);
        var nowhere = await staying.Ipfs.AddFileAsync(IpfsContent.CreateFile(100), "only-hash=true");
        await staying.Peer.PinAsync(nowhere, factors);

        await RunAsync(staying, 0, "peers drain peer2 --wait");
        await leaving.Ipfs.KillAsync();

        // Kubo collects no garbage while it searches for content.
        await staying.Peer.UnpinAsync(nowhere);
        Assert.Equal(1, await new[] { staying.Ipfs }.CountCopiesAsync(cid, file));
    }

    private static Task<LocalCluster> StartAsync(string mode, int peers) =>
        ClusterBuilder.Peers(peers).WithMode(mode).WithBootstrap(mode == "raft").WithoutRepinning().StartAsync();

    /// <summary>Pins a file on two peers, and then lets a block of the first one's copy rot.</summary>
    private static async Task<(string Cid, byte[] File)> PinWithRotAsync(LocalCluster cluster, string factors)
    {
        var first = cluster.Members[0];
        var file = IpfsContent.CreateFile();
        var cid = await first.Ipfs.AddFileAsync(file);
        await first.Peer.PinAsync(cid, factors);
        await UntilAsync(cluster, async () => (await first.Peer.StatusAsync(cid)).Values.Count(status => status == "pinned") == 2);
        var block = await first.Ipfs.AddFileAsync(file[..262_144], "only-hash=true");
        await File.WriteAllTextAsync(first.Ipfs.GetBlockFile(block), "rotten");
        return (cid, file);
    }

    private static Task UntilAsync(LocalCluster cluster, Func<Task<bool>> condition) =>
        Eventually.HoldsAsync(Timeout, async () => await condition() ? null : "the condition", cluster.Logs);

    private static async Task<string> RunAsync(ClusterMember member, int exitCode, string command)
    {
        var result = await PublishedPrograms.RunAsync(
            PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{member.Peer.RestPort}", .. command.Split(' ')]);
        Assert.True(result.ExitCode == exitCode, $"{command}: {result}\n{member.Peer.Log}");
        return result.Output;
    }
}
