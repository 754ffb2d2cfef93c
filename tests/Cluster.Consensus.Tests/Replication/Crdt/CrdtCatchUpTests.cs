using Cluster.Consensus.CrdtReplication;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class CrdtCatchUpTests
{
    private readonly FakeTimeProvider _timeProvider = new();
    private readonly CrdtCatchUp _catchUp = new(isEmpty: false);

    [Fact]
    public async Task A_replica_has_caught_up_when_received_heads_are_merged()
    {
        _catchUp.OnWritten([new CrdtInput.Repair()], isFetching: false);
        _catchUp.OnWritten([new CrdtInput.HeadsReceived(TestPeer.Id(1), default)], isFetching: true);
        var waiting = _catchUp.WaitAsync(() => true, _timeProvider, CancellationToken.None);
        _timeProvider.Advance(TimeSpan.FromHours(1));
        Assert.False(waiting.IsCompleted);
        _catchUp.OnWritten([], isFetching: false);
        await waiting.WaitAsync(TimeSpan.FromMinutes(2));
    }

    [Fact]
    public void A_replica_does_not_catch_up_by_its_own_broadcast()
    {
        _catchUp.OnWritten([new CrdtInput.HeadsReceived(TestPeer.Id(0), default, IsOwn: true)], isFetching: false);

        Assert.False(_catchUp.WaitAsync(() => true, _timeProvider, CancellationToken.None).IsCompleted);
    }

    [Fact]
    public async Task A_replica_without_peers_goes_on_after_a_second()
    {
        var waiting = _catchUp.WaitAsync(() => false, _timeProvider, CancellationToken.None);
        Assert.False(waiting.IsCompleted);
        _timeProvider.Advance(TimeSpan.FromSeconds(1));
        await waiting.WaitAsync(TimeSpan.FromMinutes(2));
    }
}
