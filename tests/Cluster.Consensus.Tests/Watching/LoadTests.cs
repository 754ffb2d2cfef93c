using Cluster.Pinset;
using Cluster.Tracker.Index;
using Cluster.Tracker.Operations;

namespace Cluster.Consensus.Tests.Watching;

/// <summary>A tracker's snapshot is resumed after a restart, and leaves out what does not concern its peer.</summary>
public sealed class LoadTests : IDisposable
{
    private const int Count = 2500;

    private readonly TrackedPinsetFixture _peer = new();

    public void Dispose() => _peer.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_resumed_load_gets_the_rest_and_what_has_changed(bool hasChanges)
    {
        _peer.Put(Enumerable.Range(1, Count));
        await _peer.TrackAsync(maxMessages: 1);
        Assert.InRange(_peer.Received, 1, Count - 1);
        _peer.BackUp("consensus");
        if (hasChanges)
        {
            _peer.Put(0);
            _peer.Remove(1);
        }

        await _peer.TrackAsync();
        Assert.Equal([hasChanges ? 0 : 1, .. Enumerable.Range(2, Count - 1)], _peer.Ipfs);
        Assert.Equal(Count + (hasChanges ? 2 : 0), _peer.Received);
        using var index = PinIndex.Open(_peer.GetPath("tracker"));
        Assert.Equal((Count, true), (index.Total, index.Position.Load.IsEmpty));
    }

    [Fact]
    public async Task A_load_begins_anew_with_a_restored_pinset()
    {
        _peer.BackUp("consensus");
        _peer.Put(Enumerable.Range(1, Count));
        await _peer.TrackAsync(maxMessages: 1);
        _peer.Restore("consensus");
        _peer.Put(0);
        await _peer.TrackAsync();
        Assert.Empty(_peer.Unpinned);
        using var index = PinIndex.Open(_peer.GetPath("tracker"));
        Assert.Equal(TestPeer.Cid(0), Assert.Single(index.Page(null, 2)).Cid);
    }

    [Fact]
    public async Task A_new_tracker_receives_no_pin_of_other_peers_and_owes_a_search()
    {
        _peer.Remote.UnionWith([1, 3]);
        _peer.Put(1, 2, 3);
        await _peer.TrackAsync();
        using var index = PinIndex.Open(_peer.GetPath("tracker"));
        Assert.Equal((1, 1L, new Omissions(true, 0)), (_peer.Received, index.Total, index.Omissions));
    }

    [Fact]
    public async Task A_copy_that_moved_away_behind_a_trimmed_log_is_retained()
    {
        _peer.Put(Enumerable.Range(1, 30));
        await _peer.TrackAsync();
        _peer.Remote.Add(30);
        _peer.Put(30);
        _peer.Remove(Enumerable.Range(1, 29));
        await _peer.TrackAsync();
        Assert.Equal([30], _peer.Ipfs);
    }

    [Fact]
    public async Task A_remote_pin_whose_write_the_tracker_never_saw_is_unpinned()
    {
        _peer.Put(0);
        await _peer.TrackAsync();
        _peer.Remote.UnionWith(Enumerable.Range(1, 400));
        _peer.Ipfs.Add(400);
        _peer.Put([.. Enumerable.Range(1, 256), 400]);
        _peer.Remove(400);
        _peer.BackUp("consensus");
        await _peer.TrackAsync();
        Assert.Equal([400], _peer.Unpinned);
    }

    [Fact]
    public void A_list_for_a_tracker_omits_the_pins_that_it_has_rows_for()
    {
        _peer.Remote.Add(1);
        _peer.Put(1, 2, 3);
        using var snapshot = _peer.State.CreateSnapshot();
        using var pins = snapshot.List(new PinFilter { KnownBy = TestPeer.Self, KnownSequence = 2 });
        List<ulong> listed = [];
        while (pins.MoveNext())
            listed.Add(pins.Sequence);
        Assert.Equal([1UL, 3UL], listed);
    }
}
