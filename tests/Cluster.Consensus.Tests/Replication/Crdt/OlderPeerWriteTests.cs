using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Records;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.CrdtReplication;

public sealed class OlderPeerWriteTests
{
    private static readonly Pin Update = Request(1, Factors(1, 1) with { PinUpdate = Cid(9) }) with { Allocations = [Id(7)] };

    private readonly InMemoryCrdtNetwork _network = new();

    [Fact]
    public void Only_a_mark_that_v1_1_6_has_copied_with_an_update_is_ignored()
    {
        var marked = RequestedContent.Mark(Update);
        var repinned = marked with { Options = marked.Options with { PinUpdate = default } };
        var postponed = RequestedContent.Mark(Update with { Options = Update.Options with { ExpireAt = GoTime.FromUnix(5) } });

        Assert.False(IsMarked(PinProtobuf.ToBytes(marked)));
        Assert.False(IsMarked(PinProtobuf.ToBytes(postponed)));
        Assert.True(IsMarked(PinProtobuf.ToBytes(repinned)));
        Assert.True(IsMarked(StrengtheningCodec.Write(marked)));
        Assert.True(IsMarked(CopiedMarks.Vouch(PinProtobuf.ToBytes(marked))));
        Assert.Equal(PinProtobuf.ToBytes(Update), CopiedMarks.Vouch(PinProtobuf.ToBytes(Update)));

        static bool IsMarked(byte[] value) =>
            CrdtPinEntry.TryRead(CrdtPinEntry.FromCid(Update.Cid), value, out _, out var pin, out _) && RequestedContent.IsMarked(pin!);
    }

    [Fact]
    public async Task Our_own_mark_on_an_update_outlasts_a_commit_and_both_kinds_of_import()
    {
        await using CrdtTestPeer writer = new(1, _network), importer = new(2, new InMemoryCrdtNetwork());
        await writer.Consensus.CommitAsync([StateOperation.Put(RequestedContent.Mark(Update))], default);
        var export = System.Text.Encoding.UTF8.GetBytes(writer.Export());

        await importer.Consensus.ImportAsync(new MemoryStream(export), new(), default);
        Assert.All([writer, importer], AssertMarked);
        await OfflineState.ImportAsync(importer.State, new MemoryStream(export), new(), default);
        AssertMarked(importer);

        static void AssertMarked(CrdtTestPeer peer)
        {
            var key = CrdtPinEntry.FromCid(Update.Cid);
            Assert.True(CrdtPinEntry.TryRead(key, Crdt.MerkleCrdt.Get(peer.Set, key), out _, out var pin, out _));
            Assert.True(RequestedContent.IsOwned(pin!));
        }
    }

    [Fact]
    public async Task Clearing_the_source_of_an_update_undoes_no_unpin_and_no_edit()
    {
        await using CrdtTestPeer clearer = new(1, _network), user = new(2, _network);
        Pin[] pins = [.. Enumerable.Range(1, 3).Select(number => Update with { Cid = Cid(number) })];
        await user.Consensus.CommitAsync([.. pins.Select(StateOperation.Put)], default);
        await CrdtTestPeer.ConvergeAsync(clearer, user);
        _network.Leave(user.Id);

        // The further write makes those that follow outrank the user's.
        await clearer.PinAsync(4);
        var changes = pins.Select(pin => AllocationChange.ClearUpdate(clearer.State.Find(pin.Cid)!));
        await clearer.Consensus.CommitAsync([.. changes.Select(StateOperation.Reallocate)], default);
        var renamed = pins[1] with { Options = Update.Options with { Name = "new" } };
        await user.Consensus.CommitAsync([StateOperation.Remove(Cid(1)), StateOperation.Put(renamed)], default);
        user.Join();
        await CrdtTestPeer.ConvergeAsync(clearer, user);

        foreach (var state in new[] { clearer.State, user.State })
        {
            Assert.Null(state.Find(Cid(1)));
            Assert.Equal("new", state.Find(Cid(2))!.Options.Name);
            Assert.False(state.Find(Cid(3))!.Options.PinUpdate.IsDefined);
            Assert.False(ClaimRule.NeedsReview(state.Find(Cid(3))!, RequestTally.Empty));
        }
    }

    [Fact]
    public async Task A_peer_may_be_older_until_it_has_been_seen()
    {
        await using CrdtTestPeer one = await CrdtTestPeer.OnLoopback().StartAsync(), other = await CrdtTestPeer.OnLoopback().StartAsync();
        Assert.True(one.Consensus.MayBeOlder(other.Id));
        Assert.False(one.Consensus.MayBeOlder(one.Id));

        await (await one.DialAsync(other)).Identified;

        Assert.Contains(UpdateClearing.Protocol, one.Network.Host.Peerstore.Protocols(other.Id));

        // Observers learn of a peer just after its connection does, and give no signal.
        Assert.True(SpinWait.SpinUntil(() => !one.Consensus.MayBeOlder(other.Id), TimeSpan.FromSeconds(60)));
    }
}
