namespace Cluster.EndToEnd.Tests.Setup;

[Trait("Category", "EndToEnd")]
public sealed class ClockJumpTests
{
    private const string Daemon = "CLUSTER_STATESYNCINTERVAL=1s ipfs-cluster-service daemon --init --with-ipfs --ipfs-network local";

    [MachineTheory, Trait("Category", "Long")]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task A_lone_peer_reports_a_jump_and_expires_nothing_until_it_is_confirmed(string mode)
    {
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        await one.StartAsync($"{Daemon} --consensus {mode}");
        await one.ObserveAsync("cat .ipfs-cluster/clock.json", static text => text.Contains("time"));
        Assert.Equal(0, await one.SignalAsync("TERM"));

        // To the peer, a last record that is eight days old is the same as a clock that is eight days ahead.
        await one.RunAsync($$"""
            echo '{"time":"{{DateTimeOffset.UtcNow.AddDays(-8):O}}"}' >.ipfs-cluster/clock.json
            echo '{{CreatePin(1, days: -9)}}' '{{CreatePin(2, days: -1)}}' >pins.json
            ipfs-cluster-service state import --force pins.json
            """);
        await one.StartAsync(Daemon);

        // The pin that had expired before the jump shows that expiry has run.
        await one.ObserveAsync("ipfs-cluster-ctl pin ls | cat", static text => !text.Contains("pin-1") && text.Contains("pin-2"));
        Assert.Contains("jumped ahead by 8 days", await one.RunAsync("ipfs-cluster-ctl health summary", exitCode: 1));
        Assert.Contains("problem [clocks]", await one.RunAsync("ipfs-cluster-service doctor", exitCode: 1));
        await one.RunAsync("ipfs-cluster-service confirm-clock");
        await one.ObserveAsync("ipfs-cluster-ctl pin ls", static text => !text.Contains("pin-2"));
        await one.RunAsync("ipfs-cluster-service doctor");
    }

    private static string CreatePin(int number, int days) =>
        $$"""{"cid":"{{InlineCids.Create(65, number)}}","name":"pin-{{number}}","expire_at":"{{DateTime.UtcNow.AddDays(days):O}}"}""";
}
