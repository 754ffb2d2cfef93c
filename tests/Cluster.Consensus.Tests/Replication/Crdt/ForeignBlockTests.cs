using Cluster.Model;
using Cluster.Pinset.CrdtStore;
using Crdt;

namespace Cluster.Consensus.Tests.CrdtReplication;

/// <summary>Invalid or newer data of trusted peers must neither stop nor split the replicas.</summary>
public sealed class ForeignBlockTests : IAsyncLifetime
{
    private readonly InMemoryCrdtNetwork _network = new();
    private readonly BlockOnlyReplica _foreign = new();
    private readonly CapturingLogger _log = new();
    private CrdtTestPeer _peer = null!;

    public ValueTask InitializeAsync()
    {
        _network.Join(TestPeer.Id(9), _foreign);
        _peer = new CrdtTestPeer(1, _network, logger: _log);
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Fact]
    public async Task Entries_that_are_no_pins_are_passed_over_and_logged()
    {
        var good = CrdtTestPeer.Pin(1, "good");
        var head = Announce([], 1,
            new DeltaElement("/not/a/cid", PinProtobuf.ToBytes(good)),
            new DeltaElement("/AEBAGBAF!", PinProtobuf.ToBytes(good)),
            new DeltaElement(CrdtPinEntry.FromCid(TestPeer.Cid(2)), "\u0001\u0002nonsense"u8.ToArray()),
            new DeltaElement(CrdtPinEntry.FromCid(good.Cid), PinProtobuf.ToBytes(good)));
        await _peer.UntilAsync(() => _peer.Heads.ContainsKey(head));
        Assert.Equal(1UL, _peer.State.Totals.Count);
        Assert.Equal(3, _log.Lines.Count(line => line.Contains("not a valid pin", StringComparison.Ordinal)));
        Assert.Equal(_peer.ExportOfTheSet(), _peer.Export());
    }

    [Fact]
    public async Task A_pin_with_an_unreadable_newer_value_returns_with_the_next_valid_one()
    {
        await _peer.PinAsync(1, "readable");
        var bad = Announce([.. _peer.Heads.Keys], 2, new DeltaElement(CrdtPinEntry.FromCid(TestPeer.Cid(1)), "\u0001"u8.ToArray()));
        await _peer.UntilAsync(() => _peer.Heads.ContainsKey(bad));
        Assert.False(_peer.State.Contains(TestPeer.Cid(1))); // as a peer that joins later
        await _peer.PinAsync(1, "again");
        Assert.Equal("again", _peer.State.Find(TestPeer.Cid(1))!.Options.Name);
    }

    [Fact]
    public async Task The_CID_of_the_key_wins_over_that_of_the_value()
    {
        var head = Announce([], 1, new DeltaElement(CrdtPinEntry.FromCid(TestPeer.Cid(5)), PinProtobuf.ToBytes(CrdtTestPeer.Pin(6, "moved"))));
        await _peer.UntilAsync(() => _peer.Heads.ContainsKey(head));
        Assert.Equal("moved", _peer.State.Find(TestPeer.Cid(5))!.Options.Name);
        Assert.False(_peer.State.Contains(TestPeer.Cid(6)));
    }

    [Fact]
    public async Task Bytes_that_are_no_node_are_left_alone_and_writes_go_on()
    {
        var junk = _foreign.Add("this is no dag-pb"u8.ToArray());
        var head = Announce([junk], 2, new DeltaElement(CrdtPinEntry.FromCid(TestPeer.Cid(1)), PinProtobuf.ToBytes(CrdtTestPeer.Pin(1))));
        await _peer.UntilAsync(() => _log.Lines.Any(line => line.Contains("could not be merged", StringComparison.Ordinal)));
        await _peer.UntilAsync(() => _peer.State.Contains(TestPeer.Cid(1)));
        await _peer.PinAsync(2);
        Assert.Equal(_peer.ExportOfTheSet(), _peer.Export());
        Assert.False(MerkleCrdt.IsMerged(_peer.Set, junk));
        Assert.True(MerkleCrdt.IsMerged(_peer.Set, head));
    }

    [Fact]
    public async Task Announcements_that_cannot_be_read_are_logged_and_nothing_else()
    {
        _peer.Consensus.HeadsAnnounced(TestPeer.Id(9), new byte[] { 0x0a, 0xff });
        await _peer.UntilAsync(() => _log.Lines.Any(line => line.Contains("invalid heads broadcast", StringComparison.Ordinal)));
        await _peer.PinAsync(1);
    }

    [Fact]
    public async Task A_flood_of_announcements_does_not_stop_own_writes()
    {
        for (var i = 1; i <= 5000; i++)
        {
            // Heads that no peer serves, as fast as possible.
            _peer.Consensus.HeadsAnnounced(TestPeer.Id(9), HeadsBroadcast.Encode([BlockId.FromBlock(BitConverter.GetBytes(i))]));
        }

        // The peer's own operations continue; blocks of others wait behind the unavailable ones.
        await _peer.PinAsync(2);
        Assert.True(_peer.State.Contains(TestPeer.Cid(2)));
    }

    private BlockId Announce(BlockId[] links, ulong priority, params DeltaElement[] elements)
    {
        var id = _foreign.Add(new DagNode { Links = links, Delta = new Delta { Elements = elements, Priority = priority } }.Encode());
        _network.Change();
        _peer.Consensus.HeadsAnnounced(TestPeer.Id(9), HeadsBroadcast.Encode([id]));
        return id;
    }
}
