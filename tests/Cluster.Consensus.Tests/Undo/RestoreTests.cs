using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Undo;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Tests.Undo;

public sealed class RestoreTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    [Fact]
    public async Task Recent_unpins_of_many_pages_are_restored_and_newer_pins_stay()
    {
        await using var peer = new TestPeer();
        await PinAndUnpinAsync(peer, Named(0, "old"), Named(1, "first"));
        peer.Clock.Advance(Hour * 2);
        await PinAndUnpinAsync(peer, [.. Enumerable.Range(1, 2500).Select(number => Named(number, "recent"))]);
        await peer.ForceAsync(Named(2, "newer"));
        Assert.Equal(2500, List(peer.State).Length);

        var pages = await CreateRestorer(peer).RestoreAsync(PinScope.All, Hour, default).ToListAsync();

        Assert.Equal(2499, pages.Sum(page => page.Restored.Count));
        Assert.Equal(["old"], List(peer.State));
        Assert.Equal(("recent", "newer"), (Find(peer, 1).Options.Name, Find(peer, 2).Options.Name));
        Assert.Equal([TestPeer.Id(7)], Find(peer, 1).Allocations!);
    }

    [Fact]
    public async Task Removals_of_many_pages_are_listed_from_the_newest_and_continued()
    {
        await using var peer = new TestPeer();
        await PinAndUnpinAsync(peer, Named(0, "old"));
        peer.Clock.Advance(Hour * 2);
        await PinAndUnpinAsync(peer, [.. Enumerable.Range(1, 2100).Select(number => Named(number, "recent"))]);
        var history = peer.State.History;

        var newest = history.ListNewest(TimeSpan.MaxValue).SelectMany(page => page).ToArray();
        var rest = history.ListNewest(Hour, (newest[9].RemovedAt, newest[9].Pin.Cid)).SelectMany(page => page);

        var oldest = history.List(TimeSpan.MaxValue).SelectMany(page => page);
        Assert.Equal(oldest.Reverse().Select(removed => removed.Pin.Cid), newest.Select(removed => removed.Pin.Cid));
        Assert.Equal(newest[10..^1].Select(removed => removed.Pin.Cid), rest.Select(removed => removed.Pin.Cid));
    }

    [Fact]
    public async Task Old_records_are_deleted_but_not_a_later_removal_of_their_CID()
    {
        await using var peer = new TestPeer();
        await PinAndUnpinAsync(peer, [.. Enumerable.Range(0, 1500).Select(number => Named(number, "old"))]);
        peer.Clock.Advance(TestPeer.HistoryTtl + Hour);
        await PinAndUnpinAsync(peer, Named(1, "again"));
        Assert.Equal(["again"], List(peer.State));
        Assert.Null(peer.State.History.Find(TestPeer.Cid(2)));

        peer.State.History.Trim(default);

        var reopened = PinStore.Open(peer.Database, new() { HistoryTtl = TestPeer.HistoryTtl * 2, TimeProvider = peer.Clock });
        Assert.Equal(["again"], List(reopened));
        Assert.Null(reopened.History.Find(TestPeer.Cid(2)));
    }

    [Fact]
    public async Task A_Raft_snapshot_keeps_the_history_and_adds_the_pins_that_it_lacks()
    {
        await using var peer = new TestPeer();
        await PinAndUnpinAsync(peer, Named(1, "before"));
        await peer.ForceAsync(Named(2, "missed"));
        using (var replacement = peer.State.BeginReplacement())
            replacement.FinishAsContinuation();
        Assert.Equal(["before", "missed"], List(peer.State));
    }

    [Fact]
    public async Task An_expired_pin_is_restored_only_by_its_CID_and_loses_the_expiry()
    {
        await using var peer = new TestPeer();
        await PinAndUnpinAsync(peer, TestPeer.Request(1, new PinOptions { ExpireAt = GoTime.Now(peer.Clock) }));
        var (restored, expired) = await CreateRestorer(peer).RestoreAsync(PinScope.All, Hour, default).SingleAsync();
        Assert.Equal((0, 1), (restored.Count, expired.Count));
        await CreateRestorer(peer).RestoreAsync(PinScope.All, TestPeer.Cid(1), default);
        Assert.False(Find(peer, 1).Options.HasExpiry);
    }

    [Fact]
    public async Task The_content_of_a_failed_request_is_restored_only_by_its_CID()
    {
        await using var peer = new TestPeer();
        await PinAndUnpinAsync(peer, RequestedContent.Mark(Named(1, "too large")) with { Author = "anna" }, Named(2, "mistake"));
        var request = new PinningRequest { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(1), Owner = "anna", Failure = "over quota" };
        await peer.ForceAsync(request.ToPin());

        await CreateRestorer(peer).RestoreAsync(PinScope.All, Hour, default).ToListAsync();
        Assert.Equal(["too large"], List(peer.State));
        await CreateRestorer(peer).RestoreAsync(PinScope.All, TestPeer.Cid(1), default);
        Assert.Empty(List(peer.State));
    }

    [Fact]
    public async Task Content_whose_requests_are_not_recorded_returns_as_an_ordinary_pin()
    {
        await using var peer = new TestPeer();
        await PinAndUnpinAsync(peer, RequestedContent.Mark(Named(1, "requested")));
        await CreateRestorer(peer).RestoreAsync(PinScope.All, TestPeer.Cid(1), default);
        await peer.Consensus.CommitAsync([StateOperation.Review(TestPeer.Cid(1), GoTime.Now(peer.Clock))], default);
        Assert.False(RequestedContent.IsMarked(Find(peer, 1)));
    }

    [Fact]
    public async Task Sharded_content_is_restored_whole_and_only_by_its_root()
    {
        await using var peer = new TestPeer();
        await PinAndUnpinAsync(
            peer,
            Named(1, "root") with { Type = PinType.Meta, Reference = TestPeer.Cid(2) },
            Named(2, "dag") with { Type = PinType.ClusterDag },
            Named(3, "shard") with { Type = PinType.Shard },
            Named(4, "other") with { Type = PinType.Shard });
        await Assert.ThrowsAsync<ClusterException>(() => CreateRestorer(peer).RestoreAsync(PinScope.All, TestPeer.Cid(3), default));
        await CreateRestorer(peer).RestoreAsync(PinScope.All, TestPeer.Cid(1), default);
        Assert.Equal(["other"], List(peer.State));
    }

    [Fact]
    public async Task A_follower_restores_nothing()
    {
        await using var peer = new TestPeer(new ClusterOptions { PeerName = "follower", FollowerMode = true });
        await PinAndUnpinAsync(peer, Named(1, "removed"));
        await Assert.ThrowsAsync<ClusterException>(() => CreateRestorer(peer).RestoreAsync(PinScope.All, TestPeer.Cid(1), default));
        await Assert.ThrowsAsync<ClusterException>(
            () => CreateRestorer(peer).RestoreAsync(PinScope.All, Hour, default).ToListAsync().AsTask());
    }

    private static Pin Named(int number, string name) =>
        TestPeer.Request(number, TestPeer.Factors(1, 1) with { Name = name }) with { Allocations = [TestPeer.Id(7)] };

    private static Pin Find(TestPeer peer, int number) => Assert.IsType<Pin>(peer.State.Find(TestPeer.Cid(number)));

    private static string[] List(PinStore state) =>
        [.. state.History.List(TimeSpan.MaxValue).SelectMany(page => page).Select(removed => removed.Pin.Options.Name)];

    private static PinRestorer CreateRestorer(TestPeer peer) =>
        new(peer.State, new RemovedPinReader(peer.State, new FakeDagReader()), peer.Operations, peer.Planner, new(peer.Clock));

    private static async Task PinAndUnpinAsync(TestPeer peer, params Pin[] pins)
    {
        await peer.ForceAsync(pins);
        await peer.Consensus.CommitAsync([.. pins.Select(pin => StateOperation.Remove(pin.Cid))], default);
    }

    private sealed class FakeDagReader : IClusterDagReader
    {
        public Task<IReadOnlyList<Cid>> ReadLinksAsync(Cid clusterDag, CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyList<Cid>>(clusterDag == TestPeer.Cid(2) ? [TestPeer.Cid(3)] : []);
    }
}
