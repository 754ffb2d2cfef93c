namespace Cluster.Consensus.Tests.Watching;

/// <summary>A pinset or an index that is damaged, lost or as old as a backup unpins nothing.</summary>
public sealed class RestoreTests : IDisposable
{
    private readonly TrackedPinsetFixture _peer = new();

    public void Dispose() => _peer.Dispose();

    [Theory]
    [InlineData(0, false)]
    [InlineData(2, false)]
    [InlineData(5, false)]
    [InlineData(5, true)]
    public async Task A_restored_pinset_unpins_nothing_wherever_its_numbers_have_got_to(int newPins, bool isCopiedWhileRunning)
    {
        _peer.Put(1);
        if (isCopiedWhileRunning)
            _peer.State.Database.CreateCheckpoint(_peer.GetPath("consensus.backup"));
        else
            _peer.BackUp("consensus");
        _peer.Put(2, 3);
        await _peer.TrackAsync();

        _peer.Restore("consensus");
        _peer.Put(Enumerable.Range(4, newPins));
        await _peer.TrackAsync();
        Assert.Equal(Enumerable.Range(1, 3 + newPins), _peer.Ipfs);
        Assert.Empty(_peer.Unpinned);
    }

    [Fact]
    public async Task A_lost_pinset_unpins_nothing()
    {
        _peer.Put(1, 2);
        await _peer.TrackAsync();
        _peer.Lose("consensus");
        _peer.Put(3, 4, 5);
        await _peer.TrackAsync();
        Assert.Equal([1, 2, 3, 4, 5], _peer.Ipfs);
    }

    [Fact]
    public async Task A_restored_pinset_repeats_no_unpin_but_passes_on_a_new_one()
    {
        _peer.Put(1, 2, 3, 4);
        _peer.BackUp("consensus");
        _peer.Remove(1, 2, 3);
        _peer.Put(1, 2);
        await _peer.TrackAsync();
        _peer.Ipfs.Add(3);
        _peer.Unpinned.Clear();

        // The second pin of 2 had reached no other peer. 4 was unpinned while this one was down.
        _peer.Restore("consensus");
        _peer.Remove(1, 2);
        var caughtUp = new TaskCompletionSource();
        var tracking = _peer.TrackAsync(caughtUp.Task);
        _peer.Remove(3, 4);
        _peer.Put(1);
        caughtUp.SetResult();
        await tracking;
        Assert.Equal([4], _peer.Unpinned);
    }

    [Fact]
    public async Task A_removal_in_a_backup_reaches_no_tracker_after_an_interrupted_load()
    {
        _peer.Put(Enumerable.Range(1, 3000));
        _peer.Remove(1);
        _peer.BackUp("consensus");
        _peer.Put(1);
        await _peer.TrackAsync();

        _peer.Restore("consensus");
        await _peer.TrackAsync(maxMessages: 1);
        await _peer.TrackAsync();
        _peer.Lose("tracker");
        await _peer.TrackAsync();
        Assert.Empty(_peer.Unpinned);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restored_tracker_repeats_no_unpin(bool wereQueued)
    {
        _peer.Put(1, 2, 3);
        await _peer.TrackAsync();
        _peer.Remove(1, 2);
        if (wereQueued)
            await _peer.TrackAsync(isIpfsUp: false);
        _peer.BackUp("tracker");
        await _peer.TrackAsync();
        _peer.Put(1);
        _peer.Ipfs.Add(2);
        await _peer.TrackAsync();

        _peer.Restore("tracker");
        _peer.Remove(3);
        await _peer.TrackAsync();
        Assert.Equal([1, 2, 3], _peer.Unpinned.Order());
        Assert.Equal([1, 2], _peer.Ipfs);
    }

    [Fact]
    public async Task Queued_and_replayed_unpins_wait_until_the_peer_has_caught_up()
    {
        _peer.Put(1, 2, 3);
        await _peer.TrackAsync();
        _peer.Remove(1);
        await _peer.TrackAsync(isIpfsUp: false);
        _peer.Remove(2, 3);
        _peer.Put(4);

        var caughtUp = new TaskCompletionSource();
        var tracking = _peer.TrackAsync(caughtUp.Task);
        Assert.Equal([1, 2, 3, 4], _peer.Ipfs);
        _peer.Put([.. Enumerable.Range(10, 1100), 1, 2]);
        caughtUp.SetResult();
        await tracking;
        Assert.Equal([3], _peer.Unpinned);
    }

    [Theory]
    [InlineData("*.sst")]
    [InlineData("MANIFEST-*")]
    [InlineData("CURRENT")]
    public async Task A_damaged_index_is_built_anew(string file)
    {
        _peer.Put(1, 2);
        await _peer.TrackAsync();
        File.WriteAllText(Directory.GetFiles(_peer.GetPath("tracker"), file)[0], "damaged");
        _peer.Put(3);
        await _peer.TrackAsync();
        Assert.Equal([1, 2, 3], _peer.Ipfs);
        Assert.Empty(_peer.Unpinned);
        Assert.True(Directory.Exists(_peer.GetPath("tracker.damaged")));
    }
}
