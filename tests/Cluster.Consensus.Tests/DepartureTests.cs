using Cluster.Consensus.Lifetime;
using Cluster.Consensus.Tests.Peering;
using Cluster.Consensus.Tests.PeerRpc;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Tests;

/// <summary>Tests of peers that leave their cluster.</summary>
public sealed class DepartureTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new(
        new ClusterOptions { PeerName = "peer1", LeaveOnShutdown = true }, wrap: inner => new FakePeersetConsensus(inner, TestPeer.Self) { Members = { TestPeer.Id(2) } });

    private readonly CapturingLoggerFactory _log = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task A_peer_that_leaves_at_its_stop_keeps_nothing_of_the_pinset()
    {
        await _peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(-1, -1)));
        _peer.Readiness.SetReady();
        await StopAsync();
        Assert.Equal(0ul, _peer.State.Totals.Count);
        Assert.Contains(_log.Lines, l => l.Text.StartsWith("attempting to leave the cluster", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_last_peer_keeps_the_pinset()
    {
        ((FakePeersetConsensus)_peer.Consensus).Members.Remove(TestPeer.Id(2));
        await _peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(-1, -1)));
        _peer.Readiness.SetReady();
        await StopAsync();
        Assert.Equal(1ul, _peer.State.Totals.Count);
        Assert.StartsWith("no other peer is there to keep the pinset", Assert.Single(_log.Lines).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_peer_that_was_never_ready_keeps_its_state()
    {
        await _peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(-1, -1)));
        await StopAsync();
        Assert.Equal(1ul, _peer.State.Totals.Count);
        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task A_peer_that_was_removed_keeps_nothing_whatever_its_configuration()
    {
        await _peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(-1, -1)));
        var departure = Departure(new ClusterOptions());
        departure.MarkRemoved();
        await departure.LeaveAsync(CancellationToken.None);
        await _peer.Consensus.ShutdownAsync(CancellationToken.None);
        await departure.FinishAsync(CancellationToken.None);
        Assert.Equal(0ul, _peer.State.Totals.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_Raft_peer_whose_removal_is_not_confirmed_keeps_its_data_and_fails(bool timesOut)
    {
        Exception error = timesOut ? new OperationCanceledException() : new ClusterException(ClusterErrorKind.Unavailable, "no leader");
        await using var peer = new TestPeer(_peer.Settings, wrap: inner => new FakePeersetConsensus(inner, TestPeer.Self)
        {
            Members = { TestPeer.Id(2) },
            HasExplicitPeerset = true,
            RemovalError = error,
        });
        peer.Copies.Members.Add(TestPeer.Id(2));
        peer.Readiness.SetReady();
        var failures = 0;
        var logger = _log.CreateLogger("cluster");
        var departure = new ClusterLeaver(TestPeer.Self, peer.Consensus, peer.Guard, peer.Settings, peer.Readiness, logger)
        {
            OnFailure = () => failures++,
        };

        await departure.PrepareAsync(CancellationToken.None);
        await peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(-1, -1)));
        await departure.LeaveAsync(CancellationToken.None);
        await peer.Consensus.ShutdownAsync(CancellationToken.None);
        await departure.FinishAsync(CancellationToken.None);

        Assert.Equal((1, 1ul), (failures, peer.State.Totals.Count));
        Assert.Contains("may still be a member", _log.Lines[^1].Text, StringComparison.Ordinal);
    }

    private async Task StopAsync()
    {
        var departure = Departure(_peer.Settings);
        await departure.PrepareAsync(CancellationToken.None);
        await departure.LeaveAsync(CancellationToken.None);
        await _peer.Consensus.ShutdownAsync(CancellationToken.None);
        await departure.FinishAsync(CancellationToken.None);
    }

    private ClusterLeaver Departure(ClusterOptions settings) => new(TestPeer.Self, _peer.Consensus, _peer.Guard, settings, _peer.Readiness, _log.CreateLogger("cluster"));
}
