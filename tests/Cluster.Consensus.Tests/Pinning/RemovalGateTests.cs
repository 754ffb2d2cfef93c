using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.PinningService;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Census;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Consensus.Users;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Microsoft.Extensions.DependencyInjection;
using static Cluster.Consensus.Tests.TestPeer;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>The local peer 0 with the real census, in CRDT mode with the peers 1 and 2.</summary>
public sealed class RemovalGateTests : IAsyncLifetime
{
    private readonly FakeReportSource _reports = new();
    private readonly TestPeer _peer;

    public RemovalGateTests() => _peer = new(
        wrap: static inner => new FakePeersetConsensus(inner, Self) { Kinds = OperationKinds.Current.Understood },
        replace: services => services.AddSingleton<ICopyReportSource>(_reports).AddSingleton<ICopyCensus, CopyCensus>()
            .AddSingleton<IExpiryClock, FakeMajority>());

    private static Pin Held => Request(9, Factors(2, 2)) with { Allocations = [Id(1), Id(2)] };

    private FakeMajority Majority => (FakeMajority)_peer.ExpiryClock;

    private FakePeersetConsensus Peerset => (FakePeersetConsensus)_peer.Consensus;

    private RemovalGate Gate => _peer.Get<RemovalGate>();

    public async ValueTask InitializeAsync()
    {
        Peerset.Members.UnionWith([Id(1), Id(2)]);
        Peerset.Trusted.UnionWith(Peerset.Members);
        Array.ForEach([0, 1, 2], peer => _reports.Set(peer));
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.Get<KnownMembers>().GetQuorumAsync(default);
        await _peer.ForceAsync((Alice with { MaxBytes = 1000, FetchTimeout = TimeSpan.FromMinutes(1) }).ToPin(), Bob.ToPin(), Held);
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_fetch_is_given_up_only_with_a_majority_and_a_report_of_every_member(bool isOverQuota)
    {
        await _peer.UnpinAsync(9);
        await Alice.PinAsync(_peer, 1, Factors(-1, -1));
        _reports.Set(0, (1, CopyState.Waiting))[1].Copies[0].Fetch = new() { Bytes = isOverQuota ? 1001 : 0 };
        _peer.Clock.Advance(TimeSpan.FromMinutes(isOverQuota ? 0 : 2));

        Majority.Responds = false;
        Assert.Empty(await AuditAsync());

        // Peer 2 has dropped out of the peerset, so it is no holder of a pin on all peers. It may still have the content.
        Majority.Responds = true;
        Peerset.Members.Remove(Id(2));
        _reports.Set(2)[0].Header.Presence = PeerPresence.Unreachable;
        Assert.Empty(await AuditAsync());

        Peerset.Members.Add(Id(2));
        _reports.Set(2);
        Assert.NotEmpty(await AuditAsync());
        Assert.False(_peer.State.Contains(Cid(1)));
    }

    [Theory]
    [InlineData(PeerPresence.IpfsDown)]
    [InlineData(PeerPresence.Lagging)]
    public async Task A_peer_that_may_retain_a_copy_must_report_although_it_is_no_holder(PeerPresence presence)
    {
        _reports.Set(0)[0].Header.Presence = presence;
        var permit = await Gate.TryGetPermitAsync(default);
        Assert.Null(await permit!.CountEverywhereAsync([Held.Cid], default));
        _reports.Set(0);
        Assert.Equal([Held.Cid], (await permit.CountEverywhereAsync([Held.Cid], default))!.Keys);
    }

    [Fact]
    public async Task A_request_cannot_be_given_up_without_a_count()
    {
        await Alice.PinAsync(_peer, 1);
        var failure = StateOperation.FailRequest((Alice.FindRequest(_peer, 1)! with { Failure = "late" }).ToPin());
        var permit = await Gate.TryGetPermitAsync(default);
        await Assert.ThrowsAsync<InvalidOperationException>(() => permit!.TryCommitAsync([failure], default));
    }

    [Fact]
    public async Task An_old_permit_commits_nothing()
    {
        var permit = await Gate.TryGetPermitAsync(default);
        _peer.Clock.Advance(RemovalGate.PermitTtl + TimeSpan.FromSeconds(1));
        Assert.False(await permit!.TryCommitAsync([StateOperation.Remove(Held.Cid)], default));
        Assert.True(_peer.State.Contains(Held.Cid));
    }

    [Fact]
    public async Task Background_work_takes_nothing_away_without_a_permit()
    {
        await Alice.PinAsync(_peer, 1);
        var request = Alice.FindRequest(_peer, 1)!;
        var expiry = GoTime.FromDateTimeOffset(_peer.Clock.GetUtcNow().AddDays(1));
        StateOperation[] removals =
        [
            StateOperation.Remove(Held.Cid),
            StateOperation.Remove(request.Id.ToEntryCid()),
            StateOperation.Expire(Held.Cid, expiry),
            StateOperation.Put((request with { Failure = "late" }).ToPin()),
            StateOperation.Put(Held with { Allocations = [Id(0), Id(1)] }),
            StateOperation.Put(Held with { MaxDepth = 0 }),
            StateOperation.Put(Held with { Options = Factors(1, 2) }),
            StateOperation.Put(Held with { Options = Held.Options with { ExpireAt = expiry } }),
        ];
        foreach (var removal in removals)
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => Gate.CommitAsync([removal], default));
            await Assert.ThrowsAsync<InvalidOperationException>(
                () => _peer.Operations.WriteAsync(PinScope.Background, removal.Cid, [removal], default).AsTask());
        }

        await Gate.CommitAsync([StateOperation.Put(Held with { Options = Factors(-1, -1), Allocations = [] })], default);
        Assert.Equal((true, 0), (_peer.State.Find(Held.Cid)!.IsOnAllPeers, Majority.Questions));
    }

    [Fact]
    public async Task Without_a_majority_a_move_adds_holders_but_drops_none()
    {
        await _peer.ForceAsync(Held with { Cid = Cid(8) });
        var first = _peer.State.Find(Cid(8))!;
        var second = _peer.State.Find(Held.Cid)!;
        Reallocation[] moves = [new(first, [Id(0), Id(1), Id(2)]) { LeavingPeers = [Id(2)] }, new(second, [Id(0), Id(1)])];
        Majority.Responds = false;
        Assert.Equal([moves[0]], await _peer.Get<Reallocator>().CommitAsync(moves, default));
        Majority.Responds = true;
        Assert.Equal([moves[1]], await _peer.Get<Reallocator>().CommitAsync([moves[1]], default));
    }

    [Fact]
    public async Task A_factor_that_no_claim_needs_is_lowered_only_with_a_majority()
    {
        await Alice.PinAsync(_peer, 1, Factors(1, 1));
        await Bob.PinAsync(_peer, 1, Factors(3, 3));
        await Bob.UnpinAsync(_peer, 1);
        foreach (var (responds, factor) in new[] { (false, 3), (true, 1) })
        {
            Majority.Responds = responds;
            await _peer.Create<PinReviewWorker>().RunOnceAsync(default);
            Assert.Equal(factor, _peer.State.Find(Cid(1))!.Options.Replication.Minimum);
        }
    }

    [Fact]
    public async Task While_older_changes_are_awaited_only_a_move_takes_something_away()
    {
        await Alice.PinAsync(_peer, 1, Factors(1, 1));
        await Bob.PinAsync(_peer, 1, Factors(3, 3));
        await Bob.UnpinAsync(_peer, 1);
        Peerset.HasGap = true;

        Assert.Null(await Gate.TryGetPermitAsync(default));
        await _peer.Create<PinReviewWorker>().RunOnceAsync(default);
        Assert.Equal(3, _peer.State.Find(Cid(1))!.Options.Replication.Minimum);
        Reallocation repair = new(_peer.State.Find(Held.Cid)!, [Id(0), Id(1)]);
        Assert.Equal([repair], await _peer.Get<Reallocator>().CommitAsync([repair], default));

        Peerset.HasGap = false;
        await _peer.Create<PinReviewWorker>().RunOnceAsync(default);
        Assert.Equal(1, _peer.State.Find(Cid(1))!.Options.Replication.Minimum);
    }

    private async Task<string> AuditAsync()
    {
        await _peer.Get<RequestAuditor>().MeasureAsync(SizeQueue.Fetching, _peer.Clock.GetUtcNow(), default);
        return Alice.FindRequest(_peer, 1)!.Failure;
    }
}
