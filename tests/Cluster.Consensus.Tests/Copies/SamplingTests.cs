using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Model;
using Ipld;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Copies;

/// <summary>A trusted peer samples the copies of one follower. The simulated cluster shows that a failing one is replaced.</summary>
public sealed class SamplingTests : IAsyncLifetime
{
    private static readonly PeerId Follower = TestPeer.Id(1);

    private readonly FakeFollower _follower = new();
    private TestPeer _peer = null!;

    private bool IsFailing => _peer.Get<SampleMisses>().IsFailing(Follower);

    private long Passed => _peer.Get<PassedSamples>().Counts[Follower];

    private Cid Leaf => _follower.Blocks.Keys.First();

    public ValueTask InitializeAsync()
    {
        _peer = new TestPeer(
            wrap: inner => new FakePeersetConsensus(inner, TestPeer.Self) { Members = { Follower } },
            replace: services => services.AddSingleton<IPeerCalls>(_follower));
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task Each_copy_is_sampled_once_in_a_scrub_interval_at_the_rate_of_a_scrub()
    {
        var pins = await PinAsync(count: 300, leaves: 10);

        var pauses = await RunRoundAsync();
        Assert.Equal((300, 300 * 5), (Passed, _follower.Requested.Distinct().Count()));
        Assert.InRange(pauses.TotalSeconds, 300 / 40.0, 310 / 40.0);

        await _peer.Operations.UnpinAsync(PinScope.All, pins[0].Cid, CancellationToken.None);
        await RunRoundAsync();
        Assert.Equal((299, 2), (Passed, _follower.Requested.Count));

        _peer.Clock.Advance(_peer.Settings.ScrubInterval);
        await RunRoundAsync();
        Assert.Equal((299, 299 * 5), (Passed, _follower.Requested.Count));
    }

    [Fact]
    public async Task A_direct_pin_needs_only_its_root_until_it_becomes_recursive()
    {
        var pin = (await PinAsync())[0];
        await _peer.ForceAsync(pin with { MaxDepth = 0, Options = pin.Options with { Mode = PinMode.Direct } });
        _follower.Blocks.Remove(Leaf);
        await RunRoundAsync();
        Assert.Equal((1, false), (Passed, IsFailing));

        await _peer.ForceAsync(pin);
        await RunRoundAsync();
        Assert.Equal((0, true), (Passed, IsFailing));
    }

    [Fact]
    public async Task A_follower_that_deletes_a_sampled_copy_neither_counts_nor_gets_pins()
    {
        var pin = (await PinAsync())[0];
        await RunRoundAsync();
        _follower.Blocks.Remove(Leaf);

        await RunRoundAsync();

        var summary = await _peer.Create<CopyCensus>().TakeAsync(new CensusQuery(), null, CancellationToken.None);
        Assert.Equal(1, summary.Pins[V1.PinHealth.Unavailable]);
        Assert.Equal(V1.PeerPresence.FailedSample, summary.Peers.Single(each => each.Peer == Follower).Presence);
        Assert.False(_peer.Get<IPinAllocator>().IsEligible(Follower));
        Assert.Contains(pin.Cid, _follower.Scrubbed);
    }

    [Theory]
    [InlineData(PeerFailure.TimedOut, true)]
    [InlineData(PeerFailure.Unreachable, true)]
    [InlineData(PeerFailure.Busy, false)]
    [InlineData(PeerFailure.Unsupported, false)]
    public async Task A_follower_that_reports_a_copy_cannot_evade_its_sample(PeerFailure failure, bool fails)
    {
        await PinAsync();
        _follower.BlockFailure = failure;

        await RunRoundAsync();

        Assert.Equal((0, fails), (Passed, IsFailing));
    }

    [Fact]
    public async Task A_follower_with_a_rotten_block_counts_while_it_admits_it_or_once_it_heals()
    {
        await PinAsync();
        var bytes = _follower.Blocks[Leaf];
        _follower.Blocks[Leaf] = [1];
        await RunRoundAsync();

        Assert.True(await FailsAfterRecheckAsync(V1.CopyState.Good));
        Assert.False(await FailsAfterRecheckAsync(V1.CopyState.Damaged));
        Assert.True(await FailsAfterRecheckAsync(V1.CopyState.Good));
        _follower.Blocks[Leaf] = bytes;
        Assert.False(await FailsAfterRecheckAsync(V1.CopyState.Good));
    }

    [Fact]
    public async Task After_one_miss_each_copy_of_a_follower_counts_only_with_a_new_sample()
    {
        var pins = await PinAsync(count: 3);
        await RunRoundAsync();
        _follower.BlockFailure = PeerFailure.TimedOut;
        await RunRoundAsync();
        _follower.BlockFailure = null;
        _peer.Clock.Advance(TimeSpan.FromSeconds(1));
        Assert.False(await FailsAfterRecheckAsync(V1.CopyState.Good));
        Assert.Equal((0, true), await CountAsync());

        await _peer.Get<FollowerSampler>().SampleAsync(Follower, pins[0], FollowerSampler.Paths, default);
        _follower.BlockFailure = PeerFailure.Busy;
        await RunRoundAsync();
        Assert.Equal((1, true), await CountAsync());

        _follower.BlockFailure = null;
        await RunRoundAsync();
        Assert.Equal((3, false), await CountAsync());

        async Task<(int Good, bool IsSuspect)> CountAsync()
        {
            var counted = await _peer.Create<CopyCensus>().CountAsync(pins.Select(pin => pin.Cid), default);
            var good = counted.Values.SelectMany(pin => pin.Copies).Count(copy => copy.Peer == Follower && copy.State.IsReportedWhole());
            return (good, _peer.Get<SampleMisses>().IsSuspect(Follower));
        }
    }

    [Fact]
    public async Task A_follower_that_was_replaced_gets_another_chance_after_a_day()
    {
        var pin = (await PinAsync())[0];
        _follower.Blocks.Clear();
        await RunRoundAsync();
        await _peer.ForceAsync(pin with { Allocations = [TestPeer.Self] });

        Assert.True(await FailsAfterRecheckAsync(V1.CopyState.Waiting));
        _peer.Clock.Advance(SampleMisses.Ttl);
        Assert.False(await FailsAfterRecheckAsync(V1.CopyState.Waiting));
    }

    [Fact]
    public async Task The_confirmation_of_a_follower_needs_a_fresh_sample()
    {
        var pins = await PinAsync(count: 2);
        var client = _peer.Get<ConfirmationClient>();
        Assert.Equal([true, true], await client.ConfirmForStopAsync(Follower, pins, new(), CancellationToken.None));

        _follower.Blocks.Clear();
        Assert.Equal([false, false], await client.ConfirmForStopAsync(Follower, pins, new(), CancellationToken.None));
    }

    private async Task<Pin[]> PinAsync(int count = 1, int leaves = 1)
    {
        var roots = Enumerable.Range(0, count).Select(_ => _follower.AddFile(leaves));
        Pin[] pins = [.. roots.Select(root => Pin.WithOptions(root, TestPeer.Factors(1, 1)) with { Allocations = [Follower] })];
        await _peer.ForceAsync(pins);
        return pins;
    }

    /// <summary>Runs a round of a new worker, and returns the sum of the pauses that it has asked for.</summary>
    private async Task<TimeSpan> RunRoundAsync()
    {
        _follower.Requested.Clear();
        var worker = _peer.Create<SamplingWorker>();
        var pauses = TimeSpan.Zero;
        while (await worker.StepAsync(CancellationToken.None) is var pace && pace.Earliest == pace.Latest)
            pauses += pace.Earliest;
        return pauses;
    }

    private async Task<bool> FailsAfterRecheckAsync(V1.CopyState reported)
    {
        _follower.Reported = reported;
        await _peer.Create<SampleRecheckWorker>().StepAsync(CancellationToken.None);
        return IsFailing;
    }
}
