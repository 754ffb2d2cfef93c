using System.Text.Json.Nodes;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>Clusters in Raft mode, through the steps of the documentation.</summary>
[Trait("Category", "Slow")]
public sealed class RaftTests
{
    private const int Family = 9000;

    private int _pins;
    private int _next;

    [Fact]
    [Trait("Category", "Long")]
    public Task Three_peers_go_on_after_restarts_of_one_a_majority_and_all() => RestartAsync(3);

    [Fact]
    [Trait("Category", "Long")]
    public Task Five_peers_go_on_after_restarts_of_one_a_majority_and_all() => RestartAsync(5);

    [Fact]
    public Task Three_peers_join_leave_and_begin_anew_after_a_disaster() => ChangeMembersAsync(3);

    [Fact]
    [Trait("Category", "Long")]
    public Task Five_peers_join_leave_and_begin_anew_after_a_disaster() => ChangeMembersAsync(5);

    private async Task RestartAsync(int count)
    {
        await using var cluster = await RaftSteps.Describe(count).StartAsync();
        var peers = cluster.Peers;
        foreach (var peer in peers)
            await PinAsync(peer);
        await cluster.HavePinsAsync(_pins);

        // Another one leads, and the killed one comes back at another address with what it missed.
        var leader = await cluster.LeaderAsync(peers[0]);
        await leader.KillDaemonAsync();
        var living = peers.Where(peer => peer != leader).ToArray();
        await PinAsync(living[0]);
        await living[1].UnpinAsync(InlineCids.Create(Family, 0));
        _pins--;
        await leader.ConfigureAsync(json => json["cluster"]!["listen_multiaddress"] = new JsonArray($"/ip4/127.0.0.1/tcp/{leader.SwarmPort + 10}"));
        await leader.StartDaemonAsync();
        await PinAsync(leader);
        await cluster.HavePinsAsync(_pins);

        var majority = living[..((count / 2) + 1)];
        await Task.WhenAll(majority.Select(static peer => peer.KillDaemonAsync()));
        await majority.StartAsync();
        await PinAsync(leader);
        await cluster.HavePinsAsync(_pins);

        Assert.All(await Task.WhenAll(peers.Select(static peer => peer.StopDaemonAsync())), static code => Assert.Equal(0, code));
        await peers.StartAsync();
        await PinAsync(living[0]);
        await cluster.HavePinsAsync(_pins);
    }

    private async Task ChangeMembersAsync(int count)
    {
        await using var cluster = await RaftSteps.Describe(count).CreateAsync();
        var peers = cluster.Peers;
        var (first, others, last) = (peers[0], peers.Skip(1).ToArray(), peers[count - 1]);
        await last.ConfigureAsync(static json => json["cluster"]!["leave_on_shutdown"] = true);
        await first.StartDaemonAsync();
        await PinAsync(first);
        await Task.WhenAll(others.Select(peer => peer.JoinAsync(first)));
        await PinAsync(last);
        await cluster.HavePinsAsync(_pins);

        // A removed peer stops itself, puts its data aside and can join again. What was pinned there is pinned elsewhere before.
        var removed = others[0];
        var moving = InlineCids.Create(Family, 1000);
        await cluster.ShowsAsync(async () => (await first.JsonAsync("monitor/metrics/freespace"))!.AsArray().Count is var metrics && metrics == count ? null : $"{metrics} metrics");
        await first.PinAsync(moving, $"replication-min=2&replication-max=2&user-allocations={first.Id},{removed.Id}");
        _pins++;
        var removal = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{last.RestPort}", "peers", "rm", removed.Id]);
        Assert.True(removal.ExitCode == 0, removal.Output);
        var allocations = await first.AllocationsAsync(moving);
        Assert.Equal(2, allocations.Length);
        Assert.DoesNotContain(removed.Id, allocations);
        await cluster.HasEndedAsync(removed);
        Assert.True(Directory.Exists(Path.Combine(removed.Folder, "raft.old.0")), cluster.Logs());
        await PinAsync(first);
        await removed.JoinAsync(first);
        await cluster.HavePinsAsync(_pins);

        // No peer waits for one that leaves at each stop.
        Assert.Equal(0, await last.StopDaemonAsync());
        Assert.True(Directory.Exists(Path.Combine(last.Folder, "raft.old.0")), cluster.Logs());
        Assert.Equal(count - 1, (await first.LinesAsync("peers")).Length);
        await PinAsync(removed);
        await cluster.HavePinsAsync(_pins, [.. peers.Except([last])]);

        // The disaster: all others are lost, and the first one begins a new cluster with the pinset.
        await Task.WhenAll(others.Except([last]).Select(static peer => peer.KillDaemonAsync()));
        await first.KillDaemonAsync();
        var file = Path.Combine(first.Folder, "export.json");
        await first.RunOfflineAsync("state", "export", "-f", file);
        Assert.Equal(_pins, (await File.ReadAllLinesAsync(file)).Length);
        await first.RunOfflineAsync("state", "import", "-f", file);
        await first.StartDaemonAsync();
        await PinAsync(first);
        foreach (var other in others.Except([last]))
            await other.RunOfflineAsync("state", "cleanup", "-f");
        await Task.WhenAll(others.Select(peer => peer.JoinAsync(first)));
        await PinAsync(last);
        await cluster.HavePinsAsync(_pins);
    }

    private async Task PinAsync(PeerProcess peer)
    {
        await peer.PinAsync(InlineCids.Create(Family, _next++));
        _pins++;
    }
}
