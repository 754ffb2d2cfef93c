namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>Starts of peers in Raft mode whose data is older than their cluster, or than their command line.</summary>
[Trait("Category", "Slow")]
[Trait("Category", "Long")]
public sealed class RaftStartTests
{
    private const int Family = 9100;

    [Fact]
    public async Task The_last_member_keeps_its_pinset_beside_a_first_peer_that_has_started_over()
    {
        await using var cluster = await RaftSteps.Describe(2).CreateAsync();
        var first = cluster.Peers[0];
        var second = cluster.Peers[1];
        await first.StartDaemonAsync();
        await second.JoinAsync(first);
        await second.PinAsync(InlineCids.Create(Family, 0));
        await second.PinAsync(InlineCids.Create(Family, 1));
        await second.UnpinAsync(InlineCids.Create(Family, 1));
        await cluster.HavePinsAsync(1);
        await RunAsync(second, "peers", "rm", "--force", first.Id);
        await cluster.HasEndedAsync(first);

        await first.StartDaemonAsync();
        Assert.Equal(0, await second.StopDaemonAsync());
        await second.JoinAsync(first);

        Assert.Single(await second.LinesAsync("allocations"));
        Assert.Contains($"{InlineCids.Create(Family, 1)}", await RunAsync(first, "pin", "ls", "--removed"));
    }

    [Fact]
    public async Task A_peer_that_changes_its_cluster_can_restore_the_pins_that_are_missing_there()
    {
        await using var cluster = await RaftSteps.Describe(2).CreateAsync();
        var first = cluster.Peers[0];
        var second = cluster.Peers[1];
        await cluster.Peers.StartAsync();
        var cid = InlineCids.Create(Family, 2);
        await first.PinAsync(InlineCids.Create(Family, 3));
        await second.PinAsync(cid);
        Assert.Equal(0, await second.StopDaemonAsync());

        await second.JoinAsync(first);
        await cluster.ShowsAsync(() => Task.FromResult(second.Log.Contains($"among them: {cid}") ? null : "no report"));
        Assert.Single(await second.LinesAsync("allocations"));

        await RunAsync(second, "pin", "restore", $"{cid}");
        await cluster.HavePinsAsync(2);
    }

    private static async Task<string> RunAsync(PeerProcess peer, params string[] arguments)
    {
        var host = $"/ip4/127.0.0.1/tcp/{peer.RestPort}";
        var result = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", host, .. arguments]);
        Assert.True(result.ExitCode == 0, result.Output);
        return result.Output;
    }
}
