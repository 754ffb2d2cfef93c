using static Cluster.Consensus.Tests.Placement.MoveFixture;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>The local peer 0 in Raft mode, while it knows no leader and afterwards.</summary>
public sealed class LeaderlessTests : IAsyncLifetime
{
    private readonly MoveFixture _cluster = new(Automatic, 0, 1, 2, 3, 4);

    public async ValueTask InitializeAsync() => await _cluster.PinAsync([3, 4], minimum: 2);

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_member_that_was_cut_off_gives_the_holders_a_minute_to_reconnect()
    {
        await LoseLeaderAsync(1, 2, 3, 4);
        Array.ForEach([1, 3], _cluster.Revive);
        _cluster.Peerset.LacksLeader = false;
        await _cluster.RunAsync();
        Assert.Equal(0, _cluster.Writes);

        _cluster.Pass(TimeSpan.FromMinutes(1));
        await _cluster.RunAsync();
        Assert.Equal(0, _cluster.CountPins(4));
    }

    [Fact]
    public async Task A_repair_waits_for_an_election_and_no_longer()
    {
        await LoseLeaderAsync(4);
        Assert.Equal(0, _cluster.Writes);

        _cluster.Peerset.LacksLeader = false;
        await _cluster.RunAsync();
        Assert.Equal(0, _cluster.CountPins(4));
    }

    private async Task LoseLeaderAsync(params int[] silent)
    {
        _cluster.Peerset.LacksLeader = true;
        Array.ForEach(silent, peer => _cluster.Kill(peer));
        await _cluster.RunAsync();
    }
}
