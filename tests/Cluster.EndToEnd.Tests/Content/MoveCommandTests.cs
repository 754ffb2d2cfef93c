using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

public sealed class MoveCommandTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [KuboFact, Trait("Category", "Long")]
    public async Task A_last_copy_forbids_maintenance_and_survives_a_move_and_a_drain()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithoutRepinning().StartAsync();
        var (first, second) = (cluster.Members[0], cluster.Members[1]);
        var (cid, file) = await AddAsync(first, $"replication=1&user-allocations={first.Id}");

        Assert.Contains("last copy of 1 pins", await RunAsync(first, 2, "peers maintenance peer1 --for 2h"));
        await RunAsync(first, 0, $"pin move {cid} --to peer2 --wait");
        Assert.Equal([second.Id], await first.Peer.AllocationsAsync(cid));

        Assert.Contains("maintenance of peer1 until", await RunAsync(first, 0, "peers maintenance peer1 --for 2h"));
        Assert.Contains($"{cid}  blocked  no other peer", await RunAsync(first, 1, "peers drain peer2 --wait"));
        Assert.Contains("drain of peer2", await RunAsync(first, 0, "peers maintenance peer1 --cancel"));
        Assert.True(JsonNode.Parse(await RunAsync(first, 0, "--enc json peers drain peer2 --wait"))!["settled"]!.GetValue<bool>());
        Assert.Equal(1, await new[] { first.Ipfs }.CountCopiesAsync(cid, file));

        await second.Peer.StopDaemonAsync();
        await Eventually.HoldsAsync(Timeout, async () => (await first.Peer.LinesAsync("peers")).Length == 1 ? null : "peer2 is a member");
        Assert.Contains("no jobs in force", await RunAsync(first, 0, "peers drain peer2 --cancel"));
        Assert.Contains("nothing left to move", await RunAsync(first, 0, "repair --dry-run"));
        Assert.Contains("peer1: 0.0% -> 0.0%", await RunAsync(first, 0, "rebalance plan"));
    }

    [KuboFact, Trait("Category", "Long")]
    public async Task A_repair_replaces_a_dead_Kubo_and_a_drain_goes_on_after_a_restart()
    {
        await using var cluster = await ClusterBuilder.Peers(3).WithoutRepinning().StartAsync();
        var (first, second, third) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        var single = await AddAsync(first, $"replication=1&user-allocations={first.Id}");
        await RunAsync(first, 0, "peers drain peer1");
        await Task.WhenAll(cluster.Members.Select(member => member.Peer.KillDaemonAsync()));
        await Task.WhenAll(cluster.Members.Select(member => member.Peer.StartDaemonAsync()));
        await Eventually.HoldsAsync(Timeout, async () => await first.Ipfs.HasPinAsync(single.Cid) ? "not drained" : null, cluster.Logs);
        Assert.Equal(1, await new[] { second.Ipfs, third.Ipfs }.CountCopiesAsync(single.Cid, single.File));
        await RunAsync(second, 0, "peers drain peer1 --cancel");
        await cluster.WaitUntilCompleteAsync();

        await RunAsync(second, 0, $"pin rm --no-status {single.Cid}");
        var (cid, file) = await AddAsync(second, $"replication=2&user-allocations={second.Id},{third.Id}");
        await third.Ipfs.KillAsync();
        await Eventually.HoldsAsync(
            Timeout,
            async () => await RunAsync(second, 0, "repair --dry-run") is var plan && plan.Contains("peer3 -> peer1") ? null : plan,
            cluster.Logs);
        await RunAsync(second, 0, "repair --wait");
        Assert.Equal(2, await new[] { first.Ipfs, second.Ipfs }.CountCopiesAsync(cid, file));
    }

    private static async Task<(string Cid, byte[] File)> AddAsync(ClusterMember member, string query)
    {
        var file = IpfsContent.CreateFile();
        var cid = await member.Ipfs.AddFileAsync(file);
        await member.Peer.PinAsync(cid, query);
        return (cid, file);
    }

    private static async Task<string> RunAsync(ClusterMember member, int exitCode, string command)
    {
        var result = await PublishedPrograms.RunAsync(
            PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{member.Peer.RestPort}", .. command.Split(' ')]);
        Assert.True(result.ExitCode == exitCode, $"{command}: {result}\n{member.Peer.Log}");
        return result.Output;
    }
}
