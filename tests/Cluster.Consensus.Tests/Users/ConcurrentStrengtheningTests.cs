using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.CrdtReplication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.SystemRecords;
using Crdt;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Users;

/// <summary>Writes of one content on two CRDT peers that are parted. The weak one is on the longer branch, which wins the merge.</summary>
public sealed class ConcurrentStrengtheningTests
{
    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task A_user_weakens_no_pin_that_its_peer_has_not_seen(bool isByAdministrator, bool existed)
    {
        var network = new InMemoryCrdtNetwork();
        await using CrdtTestPeer first = new(1, network), second = new(2, network);
        await using TestPeer a = new(other: first.Consensus), b = new(other: second.Consensus);
        var cid = TestPeer.Cid(1);
        a.HaveFreeSpace(0, 1, 2);
        b.HaveFreeSpace(0, 1, 2);
        await a.ForceAsync(Alice.ToPin(), Bob.ToPin());
        if (existed)
            await PinAsync(TestPeer.Factors(1, 1));
        await ConvergeAsync(first, second);

        network.Join(second.Id, second.Consensus, group: 1);
        await PinAsync(TestPeer.Factors(3, 3));
        await second.PinAsync(2);
        await Bob.PinAsync(b, 1, TestPeer.Factors(1, 1));
        second.Join();
        await ConvergeAsync(first, second);
        await Bob.UnpinAsync(b, 1);
        await ConvergeAsync(first, second);

        foreach (var peer in new[] { first, second })
        {
            Assert.Equal(3, peer.State.Find(cid)!.Allocations!.Count);
            Assert.Equal(!isByAdministrator, RequestedContent.IsOwned(peer.State.Find(cid)!));

            // Older versions show the winner of the merge.
            Assert.Equal(3, PinProtobuf.Parse(MerkleCrdt.Get(peer.Set, CrdtPinEntry.FromCid(cid))).Allocations!.Count);
        }

        Task PinAsync(PinOptions options) => isByAdministrator ? a.PinAsync(TestPeer.Request(1, options)) : Alice.PinAsync(a, 1, options);
    }

    [Fact]
    public async Task A_hold_keeps_a_pin_that_is_written_after_it_was_planned()
    {
        await using var replica = new CrdtTestPeer(1, new InMemoryCrdtNetwork());
        await using var peer = new TestPeer(other: replica.Consensus);
        await peer.ForceAsync(Alice.ToPin());
        var planned = peer.Operations.Owned.PlanPin("alice", TestPeer.Request(1), null);
        await peer.Consensus.CommitAsync([StateOperation.Put(CrdtTestPeer.Pin(1, "ours")), .. planned.Operations], default);
        await Alice.UnpinAsync(peer, 1);
        Assert.Equal("ours", peer.State.Find(TestPeer.Cid(1))!.Options.Name);
    }

    /// <summary>Waits for the correcting write too. An export has the system records last, so its lines are compared as a set.</summary>
    private static async Task ConvergeAsync(CrdtTestPeer first, CrdtTestPeer second)
    {
        await first.UntilAsync(() => first.Heads.SequenceEqual(second.Heads) && first.Missing + second.Missing == 0
            && first.Export() == second.Export() && first.ExportOfStoredWrites() == first.ExportOfTheSet());
        await second.UntilAsync(() => second.State.Access.Current.Users.Count == 2);
    }
}
