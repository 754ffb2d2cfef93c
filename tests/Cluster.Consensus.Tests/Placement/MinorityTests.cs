using Cluster.Consensus.Census;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Placement.MoveFixture;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>The local peer 0 in CRDT mode, cut off from some of the peers 1 to 4.</summary>
public sealed class MinorityTests : IAsyncLifetime
{
    private readonly MoveFixture _cluster = new(Automatic, hasExplicitPeerset: false, 0, 1, 2, 3, 4);

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_lone_peer_takes_no_holder_away_then_or_while_the_others_come_back()
    {
        await _cluster.PinAsync([4]);
        await _cluster.PinAsync([3, 4]);
        await _cluster.PinAsync([0, 3, 4], minimum: 2);
        await CutOffAsync(1, 2, 3, 4);
        Assert.Equal(0, _cluster.Writes);
        foreach (var peer in new[] { 1, 2, 3, 4 })
        {
            _cluster.Revive(peer);
            await _cluster.RunAsync();
            _cluster.Pass(TimeSpan.FromSeconds(20));
        }

        Assert.Equal(["4", "3 4", "0 3 4"], Enumerable.Range(1, 3).Select(_cluster.GetHolders));
    }

    [Fact]
    public async Task A_minority_adds_a_copy_that_goes_again_when_the_holder_is_back()
    {
        await _cluster.PinAsync([0, 4]);
        await CutOffAsync(2, 3, 4);
        Assert.Equal(("0 (1) 4", 1), (_cluster.GetHolders(), _cluster.Writes));
        Array.ForEach([2, 3, 4], _cluster.Revive);
        await _cluster.RunAsync();
        Assert.Equal("0 4", _cluster.GetHolders());
    }

    [Fact]
    public async Task A_holder_that_stays_away_is_replaced_once_there_is_a_majority_again()
    {
        await _cluster.PinAsync([0, 4]);
        await CutOffAsync(1, 2, 3, 4);
        Array.ForEach([1, 2], _cluster.Revive);
        await _cluster.RunAsync();
        Assert.Equal("0 4", _cluster.GetHolders());
        _cluster.Pass(TimeSpan.FromMinutes(1));
        await _cluster.RunAsync();
        Assert.Equal("0 1", _cluster.GetHolders());
    }

    [Fact]
    public async Task A_minority_neither_drains_nor_finishes_a_move()
    {
        await _cluster.PinAsync([1]);
        await _cluster.PinAsync([0]);
        await CutOffAsync(2, 3, 4);
        await _cluster.Commands.MoveAsync(Cid(2), [Id(1)], default);
        await _cluster.Commands.StartAsync(ClusterJobType.Drain, Id(1), default);
        await _cluster.RunAsync();
        Assert.Equal(("1", "(0) 1"), (_cluster.GetHolders(1), _cluster.GetHolders(2)));
    }

    [Theory]
    [InlineData(Standing.Minority, "none")]
    [InlineData(Standing.Half, "adds")]
    [InlineData(Standing.Majority, "replaces")]
    public async Task The_answers_to_a_census_limit_a_plan_while_pings_are_still_valid(Standing answered, string expected)
    {
        await _cluster.PinAsync([4]);
        _cluster.Set(4, CopyState.Absent);
        var pin = (await _cluster.Peer.Copies.CountAsync([Cid(1)], default))[Cid(1)] with { Standing = answered };
        var move = ReplicaPlanner.Plan(pin, _cluster.Peer.Placement.CreateView());
        Assert.Equal(expected, move is null ? "none" : move.Replaced.Any() ? "replaces" : "adds");
    }

    [Fact]
    public async Task A_repair_keeps_a_dead_holder_while_the_only_other_copy_is_on_a_draining_peer()
    {
        await _cluster.PinAsync([3, 4]);
        Array.ForEach([0, 1, 2], peer => _cluster.Set(peer, CopyState.Waiting));
        await _cluster.Commands.StartAsync(ClusterJobType.Drain, Id(3), default);
        await CutOffAsync(4);
        Assert.Contains("(3) (4)", _cluster.GetHolders());
    }

    [Fact]
    public async Task A_drain_takes_unavailable_content_off_the_peer_and_ends()
    {
        await _cluster.PinAsync([4]);
        Array.ForEach([0, 1, 2, 3, 4], peer => _cluster.Set(peer, CopyState.Waiting));
        _cluster.Peer.Copies.Pinned[Id(4)] = false;
        await _cluster.Commands.StartAsync(ClusterJobType.Drain, Id(4), default);
        await _cluster.RunAsync();
        Assert.Equal(0, _cluster.CountPins(4));
        Assert.True(await _cluster.Survey.SurveyDrainAsync(Id(4), default) is { Settled: true, Blocked: 0 });
    }

    private async Task CutOffAsync(params int[] peers)
    {
        Array.ForEach(peers, peer => _cluster.Kill(peer));
        await _cluster.RunAsync();
    }
}
