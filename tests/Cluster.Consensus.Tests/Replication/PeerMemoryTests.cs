using Cluster.Consensus.Metrics;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Replication;

public sealed class PeerMemoryTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    public ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(1, 2);
        _peer.Get<PeerMemory>().Update([Id(1), Id(2)]);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public void A_restart_keeps_the_names_of_the_peers_that_are_not_forgotten()
    {
        _peer.Get<PeerMemory>().KeepOnly([Id(1)]);
        var metrics = Restart();

        Assert.Equal(("p1", ""), (metrics.PingOf(Id(1)).PeerName, metrics.PingOf(Id(2)).PeerName));
        Assert.False(metrics.PingOf(Id(1)).HasNoDaemon || metrics.IsServing(Id(1)));
    }

    [Fact]
    public void A_peer_that_was_alive_at_the_stop_counts_as_silent_only_since_the_start()
    {
        var death = _peer.Clock.GetUtcNow();
        _peer.Clock.Advance(TimeSpan.FromHours(2));
        _peer.HaveFreeSpace(2);
        _peer.Get<PeerMemory>().Update([Id(2)]);
        _peer.Clock.Advance(TimeSpan.FromDays(1));
        var metrics = Restart();

        Assert.Equal(death.ToUnixTimeSeconds(), metrics.GetSilentSince(Id(1))?.ToUnixTimeSeconds());
        Assert.Equal(_peer.Clock.GetUtcNow(), metrics.GetSilentSince(Id(2)));
    }

    private MetricCache Restart()
    {
        var metrics = new MetricCache(_peer.Clock);
        new PeerMemory(_peer.Consensus, metrics, _peer.Clock).Update([]);
        return metrics;
    }
}
