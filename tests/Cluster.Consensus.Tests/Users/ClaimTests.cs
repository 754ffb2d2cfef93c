using System.Text;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.PinningService;
using Cluster.Consensus.Undo;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using static Cluster.Consensus.Tests.TestPeer;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Users;

/// <summary>An administrator and two users want the same content, CID 1.</summary>
public sealed class ClaimTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new(new ClusterOptions { AllocateBy = ["freespace"], DefaultReplication = new(2, 2) });

    private Pin Shown => Assert.IsType<Pin>(_peer.State.Find(Cid(1)));

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync((Alice with { MaxBytes = 1000 }).ToPin(), Bob.ToPin());
    }

    public ValueTask DisposeAsync() => _peer.DisposeAsync();

    [Fact]
    public async Task Factors_and_depth_fall_again_when_the_request_ends()
    {
        await _peer.PinAsync(Request(1, Factors(1, 1) with { Mode = PinMode.Direct, Name = "own" }));
        await Alice.PinAsync(_peer, 1);
        Assert.Equal((new(2, 2), PinDepth.Recursive, 2), (Shown.Options.Replication, Shown.MaxDepth, Shown.Allocations!.Count));

        await Alice.UnpinAsync(_peer, 1);
        await SettleAsync();

        Assert.Equal((new(1, 1), 0, "own"), (Shown.Options.Replication, Shown.MaxDepth, Shown.Options.Name));
        Assert.Equal(1, Shown.Allocations!.Count - Shown.LeavingPeers.Count);
        Assert.Null(Shown.Basis);
    }

    [Fact]
    public async Task A_pin_that_stays_above_its_maximum_because_a_holder_is_down_is_written_only_once()
    {
        await _peer.PinAsync(Request(1, Factors(1, 1)));
        await Alice.PinAsync(_peer, 1);
        var holders = Shown.Allocations!;
        _peer.Clock.Advance(TimeSpan.FromHours(2));
        _peer.HaveFreeSpace([.. Enumerable.Range(0, 3).Where(peer => Id(peer) != holders[0])]);

        await Alice.UnpinAsync(_peer, 1);
        await SettleAsync();

        Assert.Equal(new(1, 1), Shown.Options.Replication);
        Assert.Equal(holders, Shown.Allocations);
        Assert.Null(await _peer.Get<ReviewPlanner>().PlanAsync(Shown, _peer.State.Requests.GetTally(Cid(1)), default));
    }

    [Fact]
    public async Task A_pin_that_must_wait_for_peers_to_leave_the_factor_of_all_peers_logs_nothing()
    {
        var logger = new CrdtReplication.CapturingLogger();
        await using var peer = new TestPeer(
            _peer.Settings with { DefaultReplication = ReplicationFactors.AllPeers },
            replace: services => services.AddSingleton<ILogger>(logger));
        peer.HaveFreeSpace(0, 1);
        await peer.ForceAsync(Alice.ToPin());
        await peer.PinAsync(Request(1, Factors(2, 2)));
        await Alice.PinAsync(peer, 1);
        peer.Clock.Advance(TimeSpan.FromHours(2));
        await Alice.UnpinAsync(peer, 1);
        var shown = peer.State.Find(Cid(1))!;
        var lines = logger.Lines.Count;

        Assert.True(shown.IsOnAllPeers);
        Assert.Null(await peer.Get<ReviewPlanner>().PlanAsync(shown, peer.State.Requests.GetTally(Cid(1)), default));
        Assert.Equal(lines, logger.Lines.Count);
    }

    [Fact]
    public async Task An_administrator_cannot_go_below_a_request_and_sees_that_in_the_result()
    {
        await Alice.PinAsync(_peer, 1);
        var result = await _peer.PinAsync(Request(1, Factors(1, 1)));
        var claim = await _peer.Operations.FindClaimAsync(PinScope.All, Cid(1), default);
        Assert.Equal((2, 2, 1), (result.Options.Replication.Minimum, Shown.Allocations!.Count, claim!.Options.Replication.Maximum));
    }

    [Fact]
    public async Task An_export_carries_the_claim_of_the_administrator()
    {
        await _peer.PinAsync(Request(1, Factors(1, 1)));
        await Alice.PinAsync(_peer, 1);
        var export = CrdtReplication.CrdtTestPeer.Export(_peer.State);

        await _peer.Consensus.ImportAsync(new MemoryStream(Encoding.UTF8.GetBytes(export)), new(), default);

        Assert.Equal((2, 1), (Shown.Options.Replication.Maximum, ClaimRule.GetOwn(Shown)!.Options.Replication.Maximum));
    }

    [Fact]
    public async Task A_user_pays_once_for_a_CID_until_the_last_request_for_it_ends()
    {
        await Alice.UploadAsync(_peer, 1, 700);
        await Alice.UploadAsync(_peer, 1, 700);
        var upload = Alice.FindRequest(_peer, 1)!;
        var second = new PinningRequest { Id = _peer.Operations.Requests.CreateId(), Cid = Cid(1) };
        await _peer.GetRequests().AddAsync(Alice.GetScope(), second, default);
        Assert.Equal(700, _peer.State.Owners.GetUsage("alice").Bytes);

        await _peer.GetRequests().RemoveAsync(Alice.GetScope(), upload.Id.ToString(), default);
        Assert.Equal(700, _peer.State.Owners.GetUsage("alice").Bytes);
        await Alice.UnpinAsync(_peer, 1);
        Assert.Equal(default, _peer.State.Owners.GetUsage("alice"));
    }

    [Fact]
    public async Task A_restore_brings_back_requests_with_their_owners_but_no_expired_ones()
    {
        var soon = GoTime.Now(_peer.Clock).Add(GoDuration.FromSeconds(60));
        var later = soon.Add(GoDuration.FromSeconds(3600));
        await Alice.PinAsync(_peer, 1, new PinOptions { ExpireAt = later });
        await Bob.PinAsync(_peer, 1, new PinOptions { ExpireAt = soon });
        await Alice.UnpinAsync(_peer, 1);
        await Bob.UnpinAsync(_peer, 1);
        _peer.Clock.Advance(TimeSpan.FromMinutes(2));

        var reader = new RemovedPinReader(_peer.State, (IClusterDagReader)_peer.Daemon);
        var restorer = new PinRestorer(_peer.State, reader, _peer.Operations, _peer.Planner, new(_peer.Clock));
        await restorer.RestoreAsync(PinScope.All, TimeSpan.FromHours(1), default).ToListAsync();

        Assert.Equal(later.UnixSeconds, Alice.FindRequest(_peer, 1)!.ExpireAt.UnixSeconds);
        Assert.Null(Bob.FindRequest(_peer, 1));
        Assert.Null(ClaimRule.GetOwn(Shown));
    }

    [Fact]
    public async Task A_request_fails_while_an_administrator_has_its_content_unpinned()
    {
        await Alice.PinAsync(_peer, 1);
        await _peer.UnpinAsync(1);
        await SettleAsync();
        Assert.Equal(RequestStatus.Unpinned, RequestStatus.GetFailure(Alice.FindRequest(_peer, 1)!, _peer.State.Find(Cid(1))));

        await _peer.PinAsync(Request(1, Factors(1, 1)));
        Assert.Null(RequestStatus.GetFailure(Alice.FindRequest(_peer, 1)!, Shown));
        Assert.Equal(2, Shown.Options.Replication.Minimum);
    }

    private Task<int> SettleAsync()
    {
        var allocator = new MetricAllocator(_peer.Metrics, _peer.Consensus, _peer.Settings, _peer.Clock, new(1), NullLogger.Instance);
        var lowering = new LoweringPlanner(allocator, _ => _peer.Tracker, _peer.Clock, NullLogger.Instance);
        return _peer.Create<PinReviewWorker>(new ReviewPlanner(_peer.Planner, lowering)).RunOnceAsync(default);
    }
}
