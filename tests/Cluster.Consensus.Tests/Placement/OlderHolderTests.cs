using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Placement.MoveFixture;
using static Cluster.Consensus.Tests.TestPeer;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>Peer 1 runs v1.1.6.</summary>
public sealed class OlderHolderTests
{
    [Theory]
    [InlineData("older", "(1) 2")]
    [InlineData("follower", "(1) 2")]
    [InlineData("upgraded", "2")]
    public async Task A_repeated_pin_keeps_an_absent_holder_that_would_unpin_at_once(string kind, string holders)
    {
        await using var cluster = Create(Manual, 2, 3);
        if (kind != "older")
            cluster.Peerset.OlderPeers = [];
        if (kind == "follower")
            cluster.Peerset.Trusted.Remove(Id(1));
        await cluster.PinAsync([1]);

        for (var i = 0; i < 2; i++)
        {
            await cluster.Peer.PinAsync(Request(1, Factors(1, 1)));
            Assert.Equal(holders, cluster.GetHolders());
        }

        await cluster.RunAsync();
        Assert.Equal("2", cluster.GetHolders());
    }

    [Fact]
    public async Task An_update_onto_a_pinned_CID_keeps_its_older_holder()
    {
        await using var cluster = Create(Manual, 1, 2);
        await cluster.PinAsync([1]);
        await cluster.PinAsync([2]);

        await cluster.Peer.PinAsync(Request(1, new() { PinUpdate = Cid(2) }));

        Assert.Equal("(1) 2", cluster.GetHolders());
    }

    [Fact]
    public async Task A_repair_drops_a_dead_older_holder_only_when_the_others_have_confirmed_their_copies()
    {
        await using var cluster = Create(Automatic, 1, 2, 3, 4);
        await cluster.PinAsync([1, 2]);
        cluster.Peer.Copies.Confirms = false;
        cluster.Kill(1);

        await cluster.RunAsync();
        Assert.Equal("(1) 2 3", cluster.GetHolders());

        cluster.Peer.Copies.Confirms = true;
        await cluster.RunAsync();
        Assert.Equal("2 3", cluster.GetHolders());
    }

    [Fact]
    public async Task A_drain_gives_an_older_peer_a_copy_only_beside_an_upgraded_holder()
    {
        await using var cluster = Create(Manual, 1, 2, 3);
        await cluster.PinAsync([2]);
        await cluster.PinAsync([2, 3]);

        await cluster.Commands.StartAsync(ClusterJobType.Drain, Id(2), default);
        await cluster.RunAsync();

        Assert.Equal(("3", "1 3"), (cluster.GetHolders(1), cluster.GetHolders(2)));
    }

    [Fact]
    public async Task The_source_of_an_update_is_cleared_when_all_holders_have_it_and_no_peer_would_write_it_back()
    {
        await using var cluster = Create(Manual, 1, 2, 3);
        var worker = cluster.Peer.Create<UpdateClearingWorker>();
        await cluster.PinAsync([2, 3]);
        await worker.StepAsync(default);
        await cluster.Peer.PinAsync(Request(2, new() { PinUpdate = Cid(1) }));
        await cluster.Peer.ForceAsync(Request(3, Factors(-1, -1) with { PinUpdate = Cid(1) }));

        cluster.Set(3, CopyState.Waiting);
        await worker.StepAsync(default);
        cluster.Set(3, CopyState.Good);
        cluster.Peer.Holders.Older.Add(Id(2));
        await worker.StepAsync(default);
        Assert.Equal(Cid(1), GetWrittenSource(2));

        cluster.Peer.Holders.Older.Clear();
        await worker.StepAsync(default);
        Assert.False(GetWrittenSource(2).IsDefined);
        Assert.Equal(Cid(1), GetWrittenSource(3));

        // Only the pinset of CRDT mode also drops the field from the claim.
        Ipld.Cid GetWrittenSource(int number) => ClaimRule.GetStored(cluster.Peer.State.Find(Cid(number))!).Options.PinUpdate;
    }

    [Fact]
    public async Task An_update_can_be_repeated_after_its_source_was_cleared_and_unpinned()
    {
        await using var cluster = Create(Manual, 1, 2);
        await cluster.Peer.ForceAsync(Request(2, Factors(1, 1)) with { Allocations = [Id(2)], Ancestry = new(Cid(1), Cid(1), 1) });

        await cluster.Peer.PinAsync(Request(2, new() { PinUpdate = Cid(1), Name = "again" }));

        Assert.Equal(("again", "2"), (cluster.Peer.State.Find(Cid(2))!.Options.Name, cluster.GetHolders(2)));
    }

    private static MoveFixture Create(ClusterOptions options, params int[] up)
    {
        var cluster = new MoveFixture(options, hasExplicitPeerset: false, up);
        cluster.Peerset.OlderPeers = [Id(1)];
        cluster.Peerset.Kinds = OperationKinds.Current.Understood;
        return cluster;
    }
}
