using Cluster.Consensus.RaftReplication;
using Cluster.Pinset.RaftStore;

namespace Cluster.Consensus.Tests.Watching;

/// <summary>An unpin reaches the IPFS daemon however the peer catches up, and pins made by hand stay.</summary>
public sealed class CatchUpTests : IDisposable
{
    private readonly TrackedPinsetFixture _peer = new();

    public void Dispose() => _peer.Dispose();

    [Fact]
    public async Task A_new_tracker_gets_the_pending_removals_and_no_completed_one()
    {
        _peer.Put(Enumerable.Range(1, 15));
        _peer.Remove(1);
        await _peer.TrackAsync();
        _peer.Ipfs.Add(1);
        _peer.Remove(2);
        await _peer.TrackAsync(isIpfsUp: false);

        _peer.Lose("tracker");
        _peer.Remove(Enumerable.Range(3, 12));
        _peer.Put(14);
        await _peer.TrackAsync();
        Assert.Equal([1, 14, 15], _peer.Ipfs);
        Assert.DoesNotContain(14, _peer.Unpinned);
    }

    [Fact]
    public async Task Completed_removals_leave_the_change_log()
    {
        _peer.Put(Enumerable.Range(1, 10));
        _peer.Remove(Enumerable.Range(1, 10));
        await _peer.TrackAsync();
        _peer.Put(11);
        using var snapshot = _peer.State.CreateSnapshot();
        Assert.Equal(2, snapshot.ListRemovals(0).Count());
    }

    [Fact]
    public async Task A_tracker_behind_a_trimmed_change_log_unpins_what_is_gone()
    {
        _peer.Ipfs.Add(99);
        _peer.Put(Enumerable.Range(1, 30));
        await _peer.TrackAsync();
        _peer.Remove(Enumerable.Range(1, 29));
        Assert.False(_peer.State.TryReadChanges(30, 1, 1, []));
        await _peer.TrackAsync();
        Assert.Equal([30, 99], _peer.Ipfs);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Raft_snapshots_unpin_what_they_lack(bool isTrackerNew)
    {
        _peer.Ipfs.Add(99);
        _peer.Put(1, 2, 3, 4, 5);
        await _peer.TrackAsync();
        _peer.Remove(1);
        Install(100, 3, 4);
        Install(200, 2, 4, 6);
        if (isTrackerNew)
            _peer.Lose("tracker");
        await _peer.TrackAsync();
        Assert.Equal([2, 4, 6, 99], _peer.Ipfs);
        Assert.DoesNotContain(2, _peer.Unpinned);
    }

    [Fact]
    public async Task A_Raft_snapshot_of_an_imported_pinset_unpins_nothing()
    {
        _peer.Put(1, 2);
        await _peer.TrackAsync();
        Install(OfflineRaftState.FirstIndex + 5, 3);
        await _peer.TrackAsync();
        Assert.Equal([1, 2, 3], _peer.Ipfs);
    }

    private void Install(long applied, params int[] pins)
    {
        var replacement = _peer.State.BeginReplacement();
        foreach (var pin in pins)
            replacement.Add(_peer.CreatePin(pin));
        using var installer = new RaftStateInstaller(_peer.State);
        installer.Offer(new FetchedState(replacement, applied, []));
        installer.Install(new RaftPosition(0, applied, 1));
    }
}
