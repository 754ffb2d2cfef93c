using Cluster.Consensus.Events;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Libp2p;

namespace Cluster.Consensus.Tests;

/// <summary>The promises of <see cref="IConsensus"/>, which each mode must keep, on real hosts and databases.</summary>
public abstract partial class ConsensusContractTests : IAsyncLifetime
{
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(3));

    /// <summary>A version without Settle, which stands for a new kind here.</summary>
    protected static OperationKinds Earlier { get; } = new(
        [StateOperationKind.Pin, StateOperationKind.Unpin], [StateOperationKind.Pin, StateOperationKind.Unpin]);

    /// <summary>The version that introduces it.</summary>
    protected static OperationKinds Later { get; } = OperationKinds.Current with { Assumed = Earlier.Assumed };

    protected CancellationToken Timeout => _timeout.Token;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public virtual ValueTask DisposeAsync()
    {
        _timeout.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task Operations_take_effect_in_order_before_the_result_and_survive_a_restart()
    {
        var peer = (await StartAsync(OperationKinds.Current))[0];
        var sequence = await peer.CommitAsync([Put(1, "old"), Put(2), Remove(2), Remove(3), Put(3), Put(1, "new")], Timeout);
        Assert.Equal(sequence, peer.State.Totals.Sequence);
        Assert.Equal([1, 3], GetPins(peer));
        Assert.Equal(sequence, await peer.CommitAsync([], Timeout));

        peer = await RestartAsync(0, OperationKinds.Current);
        Assert.Equal(sequence, peer.State.Totals.Sequence);
        Assert.Equal([1, 3], GetPins(peer));
        Assert.Equal("new", peer.State.Find(TestPeer.Cid(1))!.Options.Name);
    }

    [Fact]
    public async Task Every_kind_of_operation_has_its_own_effect_on_all_peers()
    {
        var peers = await StartAsync(OperationKinds.Current, OperationKinds.Current);
        var request = new PinningRequest { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(6), Owner = "ben" };
        var expiring = TestPeer.Request(7, new PinOptions { ExpireAt = GoTime.FromUnix(1_700_000_000) });
        (StateOperation Operation, string? Name)[] cases =
        [
            (Put(0, "new"), "new"), (Remove(1), null), (Settle(2), "old"), (Reallocate(3, holder: 7), "old"), (Hold(4), "old"),
            (StateOperation.Recompute(Reallocate(5, holder: 8).Change!), "old"),
            (StateOperation.FailRequest((request with { Failure = "given up" }).ToPin()), null),
            (StateOperation.Expire(expiring.Cid, GoTime.FromUnix(1_800_000_000)), null),
        ];

        // Raft mode writes the switch to claims by itself, and the operations above depend on it there.
        var kinds = Enum.GetValues<StateOperationKind>().Except([StateOperationKind.UseClaims, StateOperationKind.JoiningPin]);
        Assert.Equal(kinds, cases.Select(static each => each.Operation.Kind));
        var old = Enumerable.Range(0, 7).Select(static i => Put(i, "old"));
        await peers[0].CommitAsync([.. old, StateOperation.Put(request.ToPin()), StateOperation.Put(expiring)], Timeout);
        await WaitAsync(peers[1], () => peers[1].State.Totals.Count == (ulong)cases.Length);

        await peers[1].CommitAsync([.. cases.Select(static each => each.Operation), Put(9)], Timeout);
        foreach (var peer in peers)
        {
            await WaitAsync(peer, () => peer.State.Contains(TestPeer.Cid(9)));
            await WaitAsync(peer, () => cases.All(each => peer.State.Find(each.Operation.Cid)?.Options.Name == each.Name));
            await WaitAsync(peer, () => peer.State.Find(TestPeer.Cid(3))!.IsAllocatedTo(TestPeer.Id(7)));
            await WaitAsync(peer, () => peer.State.Find(TestPeer.Cid(5))!.IsAllocatedTo(TestPeer.Id(8)));
            Assert.True(peer.State.Find(TestPeer.Cid(4))!.IsOnAllPeers);
            using var snapshot = peer.State.CreateSnapshot();
            Assert.Equal("given up", snapshot.Requests.FindRequest(request.Id)!.Failure);
        }
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public async Task A_joining_pin_keeps_an_unseen_claim_once_all_members_know_joins(bool hasOlderMember, bool isOneCommit)
    {
        var current = OperationKinds.Current;
        var older = current with { Understood = [.. current.Understood.Except([StateOperationKind.JoiningPin])] };
        var peers = await StartAsync(current, hasOlderMember ? older : current);
        Assert.Equal(!hasOlderMember, await peers[0].SupportsAsync(StateOperationKind.JoiningPin, Timeout));
        var lasting = TestPeer.Request(1, TestPeer.Factors(2, 2) with { Name = "report" });
        var staged = TestPeer.Request(1, TestPeer.Factors(1, 1) with { Name = "docs", ExpireAt = GoTime.FromUnix(4_000_000_000) });

        StateOperation[] operations = [StateOperation.Put(lasting), StateOperation.Put(staged) with { Join = ClaimJoin.Borrowing }, Put(9)];
        foreach (var commit in operations.Chunk(isOneCommit ? 3 : 1))
            await peers[0].CommitAsync(commit, Timeout);

        var expected = (hasOlderMember ? staged : lasting).Options;
        foreach (var peer in peers)
        {
            await WaitAsync(peer, () => peer.State.Contains(TestPeer.Cid(9)) && peer.State.Totals.Count == 2
                && peer.State.Find(lasting.Cid)!.Options.Name == expected.Name);
            var options = peer.State.Find(lasting.Cid)!.Options;
            Assert.Equal((expected.Replication, expected.HasExpiry), (options.Replication, options.HasExpiry));
        }
    }

    [Fact]
    public async Task New_labels_reach_all_peers_and_spare_a_claim_that_an_administrator_has_made_since()
    {
        var peers = await StartAsync(OperationKinds.Current, OperationKinds.Current);
        var labels = new List<StateOperation>();
        foreach (var number in (int[])[1, 2])
        {
            var held = RequestedContent.Mark(TestPeer.Request(number, TestPeer.Factors(1, 1) with { Name = "hers" }));
            var request = new PinningRequest { Id = PinningRequestId.Create(number), Cid = held.Cid, Owner = "ben", Name = "his" };
            await peers[0].CommitAsync([StateOperation.Put(request.ToPin()), StateOperation.Strengthen(held)], Timeout);
            labels.Add(StateOperation.Relabel(LabelRule.Relabel(peers[0].State.Find(held.Cid)!, [request])!));
        }

        await peers[0].CommitAsync([Put(2, "claim")], Timeout);
        await peers[0].CommitAsync([.. labels, Put(9)], Timeout);

        foreach (var peer in peers)
        {
            await WaitAsync(peer, () => peer.State.Contains(TestPeer.Cid(9)) && peer.State.Find(TestPeer.Cid(1))?.Author == "ben");
            Assert.Equal("his", peer.State.Find(TestPeer.Cid(1))!.Options.Name);
            Assert.Null(ClaimRule.GetOwn(peer.State.Find(TestPeer.Cid(1))!));
            Assert.Equal("claim", ClaimRule.GetOwn(peer.State.Find(TestPeer.Cid(2))!)!.Options.Name);
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task A_weaker_plain_pin_has_the_copies_and_the_depth_of_the_first_request(bool isOneCommit) =>
        CommitWeakerPinAsync(hasOlderMember: false, isOneCommit);

    [Fact]
    public async Task Every_peer_knows_who_removed_a_pin()
    {
        var peers = await StartAsync(OperationKinds.Current, OperationKinds.Current);
        var request = new PinningRequest { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(3), Owner = "ben" };
        var requested = StateOperation.Put(RequestedContent.Mark(Put(3).Pin!));
        await peers[0].CommitAsync([Put(1), Put(2), requested, StateOperation.Put(request.ToPin()), Put(4)], Timeout);
        await WaitAsync(peers[1], () => peers[1].State.Totals.Count == 4);

        var name = new string('ä', 200);
        StateOperation[] ofBen = [StateOperation.Remove(request.Id.ToEntryCid()), Settle(3)];
        StateOperation[] removals = [Remove(1) with { Remover = name }, Remove(2), .. ofBen.Select(each => each with { Remover = "ben" })];
        await Task.WhenAll(peers[1].CommitAsync(removals, Timeout).AsTask(), peers[1].CommitAsync([Remove(4)], Timeout).AsTask());
        foreach (var peer in peers)
        {
            await WaitAsync(peer, () => peer.State.Totals.Count == 0);
            var filter = new EventFilter(new HashSet<string> { "pin.removed", "request.removed" });
            var authors = EventLister.List(peer.State, new(), filter, Timeout).Events.ToLookup(each => each.Cid, each => each.Author);
            Assert.Equal([name, "", "ben", "ben", ""], Enumerable.Range(1, 4).SelectMany(i => authors[$"{TestPeer.Cid(i)}"]));
        }
    }

    [Fact]
    public async Task Every_peer_knows_the_key_of_each_change()
    {
        var peers = await StartAsync(OperationKinds.Current, OperationKinds.Current);
        var request = new PinningRequest { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(3), Owner = "ben" };
        var user = Users.UserActions.Alice.ToPin();
        var held = RequestedContent.Mark(Put(3).Pin!);
        StateOperation[] puts = [Put(1), StateOperation.Put(user), StateOperation.Put(request.ToPin()), StateOperation.Strengthen(held)];
        StateOperation[] removals = [Remove(1), StateOperation.Remove(user.Cid), StateOperation.Remove(request.ToPin().Cid), Settle(3)];

        await peers[0].CommitAsync([.. puts.Select(each => each with { Pin = each.Pin! with { Author = "ben" }, KeyId = "0a" })], Timeout);
        await WaitAsync(peers[1], () => peers[1].State.Totals.Count == 2);
        await peers[1].CommitAsync([.. removals.Select(each => each with { Remover = "ben", KeyId = "0b" })], Timeout);
        await peers[1].CommitAsync([StateOperation.Put(Put(4).Pin! with { Author = "ben" })], Timeout);

        string[] types = ["audit.user.added", "audit.user.removed", "pin.added", "pin.removed", "request.added", "request.removed"];
        foreach (var peer in peers)
        {
            await WaitAsync(peer, () => peer.State.Contains(TestPeer.Cid(4)) && peer.State.Totals.Count == 1);
            var events = EventLister.List(peer.State, new(), new(types.ToHashSet()), Timeout).Events.Where(each => each.Author == "ben");
            var keys = events.ToLookup(each => each.Type, each => each.AuthorKeyId);
            Assert.Equal(["0a", "0b", ",0a,0a", "0b,0b", "0a", "0b"], types.Select(type => string.Join(',', keys[type])));
        }
    }

    [Fact]
    public async Task New_labels_do_not_bring_back_a_pin_that_was_removed_since()
    {
        var peers = await StartAsync(OperationKinds.Current, OperationKinds.Current);
        Assert.All(await RelabelRemovedPinAsync(peers), Assert.False);
    }

    [Fact]
    public async Task Every_peer_knows_who_added_and_who_removed_a_user()
    {
        var peers = await StartAsync(OperationKinds.Current, OperationKinds.Current);
        var record = Users.UserActions.Alice.ToPin();
        await peers[0].CommitAsync([StateOperation.Put(record with { Author = "anna" })], Timeout);
        await WaitForUsersAsync(peers[1], 1);
        await peers[1].CommitAsync([StateOperation.Remove(record.Cid) with { Remover = "ben" }], Timeout);
        foreach (var peer in peers)
        {
            await WaitForUsersAsync(peer, 0);
            var events = EventLister.List(peer.State, new(), new(Contracts.AuditTypes.All.ToHashSet()), Timeout).Events;
            var audited = events.Where(each => each.User == "alice").Select(each => $"{each.Type} {each.Author}");
            Assert.Equal(["audit.user.removed ben", "audit.user.added anna"], audited);
        }

        async Task WaitForUsersAsync(IConsensus peer, int count)
        {
            while (peer.State.Access.Current is var access && access.Users.Count != count)
                await access.WhenReplaced.WaitAsync(Timeout);
        }
    }

    [Fact]
    public async Task A_reallocation_has_no_effect_on_a_record_that_changed_or_is_gone()
    {
        var peer = (await StartAsync(OperationKinds.Current))[0];
        await peer.CommitAsync([Put(1, "old"), Put(2, "old"), Put(3, "old")], Timeout);
        await peer.CommitAsync([Remove(1), Put(2, "new"), Reallocate(1, 7), Reallocate(2, 7), Reallocate(3, 7), Reallocate(3, 8)], Timeout);
        Assert.Equal([2, 3], GetPins(peer));
        Assert.True(peer.State.Find(TestPeer.Cid(2)) is { Options.Name: "new", Allocations: [] });
        Assert.Equal([TestPeer.Id(7)], peer.State.Find(TestPeer.Cid(3))!.Allocations!);
    }

    [Fact]
    public async Task Concurrent_commits_of_all_members_reach_all_members()
    {
        var peers = await StartAsync(OperationKinds.Current, OperationKinds.Current);
        await Task.WhenAll(Enumerable.Range(0, 200).Select(i => peers[i % 2].CommitAsync([Put(i)], Timeout).AsTask()));
        foreach (var peer in peers)
        {
            await WaitAsync(peer, () => peer.State.Totals.Count == 200);
            Assert.Equal(new[] { GetId(0), GetId(1) }.Order(), await peer.PeersAsync(Timeout));
            Assert.True(peer.IsMember(GetId(0)) && peer.IsTrusted(GetId(0)));
        }
    }

    [Fact]
    public async Task A_rejected_commit_changes_nothing()
    {
        var peer = (await StartAsync(OperationKinds.Current))[0];
        await peer.CommitAsync([Put(1)], Timeout);
        var unknown = new StateOperation((StateOperationKind)200, TestPeer.Cid(1), null);
        Assert.False(await peer.SupportsAsync(unknown.Kind, Timeout));
        Assert.Equal(ClusterErrorKind.Unimplemented, (await RejectAsync(peer, Put(2), unknown)).Kind);
        Assert.Equal(ClusterErrorKind.InvalidArgument, (await RejectAsync(peer, Put(2), StateOperation.Remove(default))).Kind);
        Assert.Equal(ClusterErrorKind.InvalidArgument, (await RejectAsync(peer, Remove(1), Put(2, new string('x', 3 << 20)))).Kind);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await peer.CommitAsync([Put(2)], new CancellationToken(true)));
        await peer.ShutdownAsync(Timeout);
        Assert.Equal(ClusterErrorKind.Unavailable, (await RejectAsync(peer, Put(2))).Kind);
        Assert.Equal([1], GetPins(peer));
    }

    [Fact]
    public async Task The_only_peer_cannot_be_removed_and_is_empty_after_cleaning()
    {
        var peer = (await StartAsync(OperationKinds.Current))[0];
        await peer.CommitAsync([Put(1)], Timeout);
        var error = await Assert.ThrowsAsync<ClusterException>(() => peer.RemovePeerAsync(GetId(0), Timeout));
        Assert.Equal(ClusterErrorKind.FailedPrecondition, error.Kind);
        var epoch = peer.State.Totals.Epoch.ToArray();

        await peer.CleanAsync(Timeout);
        peer = await RestartAsync(0, OperationKinds.Current);
        Assert.Empty(GetPins(peer));
        Assert.NotEqual(epoch, peer.State.Totals.Epoch.ToArray());
    }

    [Fact]
    public async Task A_new_kind_is_committed_only_once_all_members_understand_it()
    {
        var peer = (await StartAsync(Later, Earlier))[0];
        Assert.True(await peer.SupportsAsync(StateOperationKind.Unpin, Timeout));
        Assert.False(await peer.SupportsAsync(StateOperationKind.Review, Timeout));
        Assert.EndsWith($"Start or upgrade {GetId(1)}", (await RejectAsync(peer, Put(1), Settle(1))).Message);

        var upgraded = await RestartAsync(1, Later);
        Assert.True(await peer.SupportsAsync(StateOperationKind.Review, Timeout));
        Assert.True(await upgraded.SupportsAsync(StateOperationKind.Review, Timeout));
        await peer.CommitAsync([Put(2), Settle(2)], Timeout);
        await WaitAsync(upgraded, () => upgraded.State.Totals.Count > 0);
        Assert.Equal([2], GetPins(upgraded));

        await StopAsync(1);
        Assert.True(await peer.SupportsAsync(StateOperationKind.Review, Timeout));
    }

    /// <summary>Commits new labels for a CID that is not in the pinset, and returns for each peer whether it is there afterwards.</summary>
    protected async Task<bool[]> RelabelRemovedPinAsync(IConsensus[] peers)
    {
        Assert.True(await peers[0].SupportsAsync(StateOperationKind.Strengthen, Timeout));
        await peers[0].CommitAsync([StateOperation.Relabel(RequestedContent.Mark(TestPeer.Request(1))), Put(9)], Timeout);
        foreach (var peer in peers)
            await WaitAsync(peer, () => peer.State.Contains(TestPeer.Cid(9)));
        return Array.ConvertAll(peers, static peer => peer.State.Contains(TestPeer.Cid(1)));
    }

    /// <summary>Commits a request and a weaker pin of its CID, and asserts that the pin meets the request on each peer.</summary>
    protected async Task CommitWeakerPinAsync(bool hasOlderMember, bool isOneCommit)
    {
        var current = OperationKinds.Current;
        var peers = await StartAsync(current, hasOlderMember ? current with { Understood = current.Assumed } : current);
        var request = new PinningRequest { Id = PinningRequestId.Create(1), Cid = TestPeer.Cid(1), Owner = "ben", Replication = new(2, 2) };
        var claim = TestPeer.Request(1, TestPeer.Factors(1, 1) with { Mode = PinMode.Direct, Name = "report" }) with { Author = "anna" };
        Assert.Equal(!hasOlderMember, await peers[0].SupportsAsync(StateOperationKind.UseClaims, Timeout));

        // A restore from a backup writes these two, and no hold.
        StateOperation[] operations = [StateOperation.Put(request.ToPin()), StateOperation.Put(claim)];
        foreach (var commit in operations.Chunk(isOneCommit ? 2 : 1))
            await peers[0].CommitAsync(commit, Timeout);
        foreach (var peer in peers)
        {
            await WaitAsync(peer, () => peer.State.Contains(claim.Cid) && peer.State.Requests.Totals.Requests == 1);
            var pin = peer.State.Find(claim.Cid)!;
            Assert.Equal((request.Replication, PinDepth.Recursive), (pin.Options.Replication, pin.MaxDepth));
            Assert.Equal(("report", "anna"), (pin.Options.Name, pin.Author));
            if (!hasOlderMember)
                Assert.Equal(claim.Options.Replication, ClaimRule.GetOwn(pin)!.Options.Replication);
        }
    }

    /// <summary>Starts a cluster with one ready peer of each version.</summary>
    protected abstract Task<IConsensus[]> StartAsync(params OperationKinds[] versions);

    /// <summary>Stops a peer, and starts it with its data until it is ready and connected.</summary>
    protected abstract Task<IConsensus> RestartAsync(int peer, OperationKinds version);

    protected abstract Task StopAsync(int peer);

    protected abstract PeerId GetId(int peer);

    private static StateOperation Put(int number, string name = "") =>
        StateOperation.Put(TestPeer.Request(number, new PinOptions { Name = name }));

    private static StateOperation Hold(int number) => StateOperation.Strengthen(TestPeer.Request(number, TestPeer.Factors(-1, -1)));

    private static StateOperation Remove(int number) => StateOperation.Remove(TestPeer.Cid(number));

    private static StateOperation Settle(int number) => StateOperation.Review(TestPeer.Cid(number), GoTime.FromUnix(1_700_000_000));

    private static StateOperation Reallocate(int number, int holder)
    {
        var stored = Put(number, "old").Pin!;
        return StateOperation.Reallocate(AllocationChange.Create(stored, stored with { Allocations = [TestPeer.Id(holder)] }));
    }

    private static IEnumerable<int> GetPins(IConsensus peer) => Enumerable.Range(0, 10).Where(i => peer.State.Contains(TestPeer.Cid(i)));

    private Task<ClusterException> RejectAsync(IConsensus peer, params StateOperation[] operations) =>
        Assert.ThrowsAsync<ClusterException>(async () => await peer.CommitAsync(operations, Timeout));

    private async Task WaitAsync(IConsensus peer, Func<bool> condition)
    {
        while (peer.State.Totals.Sequence is var sequence && !condition())
            await peer.State.WaitForChangeAsync(sequence, Timeout);
    }
}
