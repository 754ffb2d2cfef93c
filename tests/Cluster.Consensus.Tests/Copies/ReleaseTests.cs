using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Tests.PeerRpc;
using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Copies;

/// <summary>Peer 0 retains a pin with two copies. Peer 1 confirms by the protocol; peer 2 lacks it, as v1.1.6 does.</summary>
public sealed class ReleaseTests : IAsyncLifetime
{
    private static readonly ClusterOptions Volunteer = new() { FollowerMode = true, PinOnlyOnUntrustedPeers = true };

    private readonly FakeCopyClient _tracker = new();
    private RpcTestPeer[] _peers = [];

    public async ValueTask InitializeAsync()
    {
        _peers = await RpcTestPeer.ClusterAsync(3);
        await _peers[0].Core.ForceAsync(TestPeer.Request(1, TestPeer.Factors(2, 2)) with { Allocations = [_peers[1].Id, _peers[2].Id] });
        SetStatus(V1.TrackerStatus.Pinned);
    }

    public async ValueTask DisposeAsync() => await new TestCluster(_peers).DisposeAsync();

    [Fact]
    public async Task A_confirmation_and_the_status_pinned_release_a_copy() => Assert.Null(await FindObstacleAsync());

    [Fact]
    public async Task The_status_pinning_does_not_count()
    {
        SetStatus(V1.TrackerStatus.Pinning);
        Assert.Equal($"1 of 2 copies are confirmed ({_peers[2].Id}: it has not pinned the CID yet)", await FindObstacleAsync());
    }

    [Fact]
    public async Task A_peer_whose_tracker_fails_does_not_count()
    {
        _peers[2].Core.Tracker.Failure = new ClusterException("no tracker");
        Assert.Contains("no tracker", await FindObstacleAsync());
    }

    [Fact]
    public async Task A_response_for_other_CIDs_does_not_count()
    {
        _tracker.Response.Confirmations.Add(new V1.Confirmation { Confirmed = true });
        Assert.StartsWith("1 of 2", await FindObstacleAsync());
    }

    [Fact]
    public async Task A_peer_that_shares_the_local_IPFS_daemon_does_not_count()
    {
        _tracker.Response.IpfsPeerId = _peers[0].Core.Daemon.Id;
        Assert.Contains("shares its IPFS daemon", await FindObstacleAsync());
    }

    [Theory]
    [InlineData(0, 1, "it is not trusted")]
    [InlineData(1, 0, "it does not trust this peer")]
    public async Task Untrusted_peers_take_part_only_where_they_store_the_content(int peer, int untrusted, string reason)
    {
        _peers[peer].Consensus.Trusted.Remove(_peers[untrusted].Id);
        Assert.Contains(reason, await FindObstacleAsync());
        Assert.Null(await FindObstacleAsync(new ClusterOptions { PinOnlyOnUntrustedPeers = true }));
    }

    [Fact]
    public async Task A_follower_relies_on_another_one_only_as_long_as_a_trusted_peer_does()
    {
        var follower = _peers[1].Id;
        var trusted = _peers[2];
        _peers[0].Consensus.Trusted.Remove(follower);
        trusted.Consensus.Trusted.Remove(follower);
        trusted.Consensus.Trusted.Remove(_peers[0].Id);
        var pin = TestPeer.Request(1, TestPeer.Factors(1, 1)) with { Allocations = [follower] };
        await _peers[0].Core.ForceAsync(pin);
        await trusted.Core.ForceAsync(pin);
        var handler = trusted.Core.Create<SampleHandler>(trusted.Core.Create<FollowerSampler>(trusted.CreateCalls()));
        trusted.Serve(Volunteer with { FollowerMode = false }, PeerHandler.ForCall(SampleHandler.Method, handler.HandleAsync));
        Assert.Null(await FindObstacleAsync(Volunteer));

        trusted.Core.Get<SampleMisses>().OnDenied(new(follower, TestPeer.Cid(2), TestPeer.Cid(2)));
        Assert.Contains("has not passed a sample", await FindObstacleAsync(Volunteer));
    }

    [Fact]
    public async Task A_follower_needs_no_sample_among_older_trusted_peers_but_keeps_its_copy_without_any()
    {
        _peers[0].Consensus.Trusted.Remove(_peers[1].Id);
        Assert.Null(await FindObstacleAsync(Volunteer));
        _peers[0].Consensus.Trusted.Remove(_peers[2].Id);
        Assert.StartsWith("0 of 2", await FindObstacleAsync(Volunteer));
    }

    [Theory]
    [InlineData(ClusterJobType.Drain)]
    [InlineData(ClusterJobType.Maintenance)]
    public async Task A_copy_on_a_peer_that_is_leaving_releases_nothing(ClusterJobType type)
    {
        await _peers[0].Core.ForceAsync(new ClusterJob(type, _peers[1].Id).ToPin());
        Assert.Contains("it is draining, in maintenance", await FindObstacleAsync());
    }

    [Fact]
    public async Task An_imported_pin_without_factors_and_allocations_is_kept()
    {
        await _peers[0].Core.ForceAsync(TestPeer.Request(1));
        Assert.StartsWith("0 of 1 copies are confirmed (too few peers", await FindObstacleAsync());
    }

    private void SetStatus(V1.TrackerStatus status) => _peers[2].Core.Tracker.Known[TestPeer.Cid(1)] =
        new V1.PinInfo { Cid = TestPeer.Cid(1).ToByteString(), Status = status, IpfsPeerId = "third" };

    private async Task<string?> FindObstacleAsync(ClusterOptions? options = null)
    {
        options ??= new ClusterOptions();
        var local = _peers[0];
        var other = _peers[1];
        var calls = local.CreateCalls();
        var links = new IpfsLinkWorker(calls, local.Remote, null!, TimeProvider.System, NullLogger.Instance);
        var handler = new ConfirmationHandler(_tracker, other.Consensus, links, TimeProvider.System);
        other.Serve(options, PeerHandler.ForCall(ConfirmationHandler.Method, handler.HandleAsync));
        var samples = local.Core.Create<SampleClient>(calls, local.Core.Create<FollowerSampler>(calls, options));
        var client = new ConfirmationClient(calls, local.Consensus, local.Remote, samples, TimeProvider.System);
        var returns = local.Core.Get<Cluster.Consensus.Census.IAwaitedReturns>();
        var trusted = new TrustedRecords(calls, local.Consensus, options, new Random(1));
        var service = new ReleaseApiService(
            calls, local.Consensus, options, local.Core.Daemon, client, links, trusted, returns, TimeProvider.System);
        return Assert.Single(await service.FindObstaclesAsync([TestPeer.Cid(1)], CancellationToken.None));
    }

    private sealed class FakeCopyClient : V1.CopyService.CopyServiceClient
    {
        public V1.ConfirmCopiesResponse Response { get; } =
            new() { IpfsPeerId = "second", Confirmations = { new V1.Confirmation { Confirmed = true } } };

        public override AsyncUnaryCall<V1.ConfirmCopiesResponse> ConfirmCopiesAsync(V1.ConfirmCopiesRequest request, CallOptions options) =>
            new(Task.FromResult(Response), Task.FromResult(Metadata.Empty), () => default, () => Metadata.Empty, () => { });
    }
}
