using Cluster.Contracts.Api.V1;
using Cluster.EndToEnd.Tests.Clusters;
using Grpc.Core;
using Grpc.Net.Client;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>The overview and the lists behind it over gRPC, while two peers get into one trouble after the other.</summary>
[Trait("Category", "Slow")]
public sealed class OverviewApiTests
{
    // Bytes that are no valid DAG-CBOR, so that pinning them fails at once.
    private static readonly string[] Unreadable = ["bafyqaap7", "bafyqaap6"];

    private LocalCluster _cluster = null!;
    private GrpcChannel _channel = null!;

    private ClusterMember First => _cluster.Members[0];

    private ClusterMember Second => _cluster.Members[1];

    private OverviewService.OverviewServiceClient Overviews => new(_channel);

    [KuboFact]
    public async Task The_overview_follows_failures_a_drain_and_an_outage()
    {
        await using var cluster = _cluster = await ClusterBuilder.Peers(2).WithoutRepinning().StartAsync();
        using var channel = _channel = GrpcChannel.ForAddress(First.Peer.Rest);
        var cid = await First.Ipfs.AddFileAsync(IpfsContent.CreateFile(100));
        await First.Peer.PinAsync(cid, "replication=2");
        await ExpectAsync(overview => overview is { Verdict: Verdict.Healthy, Pins.Healthy: 1, PinCount: 1, FreeBytes: > 0 }
            and { Counts: { Copies: 2, OldestScrubTime: not null }, Caller.Role: "admin", Peers: [{ Local: true }, { Name: "peer2" }] });
        await CheckDetailsAsync();
        await CheckFailuresAsync();
        await CheckRemovalsAsync();
        await CheckDrainAsync();

        await Second.Ipfs.KillAsync();
        await ExpectAsync(overview => overview.Problems is [{ Type: ProblemType.IpfsDown, Peer.Name: "peer2", Count: 1 }, ..]);
        await Second.Peer.KillDaemonAsync();
        await ExpectAsync(overview => overview is { Verdict: Verdict.Critical, Pins.Degraded: 1 }
            && overview.Peers[1] is { State: PeerState.Unreachable, Counts: null, Space.CapacityBytes: > 0, LastSeenTime: not null });

        // A peer changes users and keys only while it reaches another one.
        await Second.Ipfs.RestartAsync();
        await Second.Peer.StartDaemonAsync();
        await cluster.WaitUntilCompleteAsync();
        await ExpectAsync(overview => overview is { Verdict: Verdict.Healthy, Pins.Healthy: 1, CountOutdated: false });
        await CheckRolePinAsync();
    }

    private static async Task AssertInvalidAsync<T>(AsyncUnaryCall<T> call) =>
        Assert.Equal(StatusCode.InvalidArgument, (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).StatusCode);

    private async Task CheckDetailsAsync()
    {
        await ExpectAsync(
            () => new PeerService.PeerServiceClient(_channel).GetPeerAsync(new() { Peer = Second.Id }),
            peer => peer.Addresses.Count > 0 && peer.IpfsConnectedPeers.SequenceEqual([First.Id]) && peer.Peer.Tags.ContainsKey("group"));
        await ExpectAsync(
            () => Overviews.GetSeriesAsync(new() { Names = { "pins,free_bytes" } }),
            response => response.Series is [{ Values: [.., 1] }, { Values: [.., > 0] }, { Peer: not null }]);
        await ExpectAsync(
            () => Overviews.PlanPinAsync(new() { MinCopies = 1, PreferredPeers = { Second.Id } }),
            plan => plan is { Possible: true, Peers: [{ Name: "peer2" }] });
        await AssertInvalidAsync(Overviews.PlanPinAsync(new() { MinCopies = 2, MaxCopies = 1 }));
    }

    private async Task CheckFailuresAsync()
    {
        foreach (var cid in Unreadable)
            await First.Peer.PinAsync(cid, "replication=2");
        await ExpectAsync(overview => overview is { Verdict: Verdict.Critical, Pins.Unavailable: 2, Counts.Failed: 4 });
        await ExpectAsync(() => Overviews.ListFailuresAsync(new()), failures => failures is { Count: 4, Groups: [{ Cause: not "" }, ..] });

        var copies = new CopyService.CopyServiceClient(_channel);
        var first = await copies.ListCopiesAsync(new() { PageSize = 1 });
        var rest = await copies.ListCopiesAsync(new() { PageToken = first.NextPageToken });
        Assert.Equal(Unreadable.Order(), first.Pins.Concat(rest.Pins).Select(pin => pin.Cid).Where(Unreadable.Contains).Order());
        Assert.Equal((1, ""), (first.Pins.Count, rest.NextPageToken));
        await ExpectAsync(() => copies.ListCopiesAsync(new() { Health = PinHealth.Healthy }), page => page.Pins is [{ Good: 2 }]);
        await AssertInvalidAsync(copies.ListCopiesAsync(new() { PageToken = "x" }));
        await AssertInvalidAsync(copies.CheckStopAsync(new()));
    }

    private async Task CheckRemovalsAsync()
    {
        foreach (var cid in Unreadable)
            await First.Peer.UnpinAsync(cid);
        var removed = new RemovedPinService.RemovedPinServiceClient(_channel);
        var first = await removed.ListRemovedPinsAsync(new() { PageSize = 1 });
        var rest = await removed.ListRemovedPinsAsync(new() { PageSize = 1, PageToken = first.NextPageToken });
        Assert.Equal(Unreadable, first.RemovedPins.Concat(rest.RemovedPins).Select(item => item.Pin.Cid));
        Assert.Empty(rest.NextPageToken);
        Assert.Empty((await removed.ListRemovedPinsAsync(new() { PageToken = $"{long.MaxValue}.-1.{Unreadable[0]}" })).RemovedPins);
        await AssertInvalidAsync(removed.ListRemovedPinsAsync(new() { PageToken = "1.2.x" }));
    }

    private async Task CheckDrainAsync()
    {
        var jobs = new JobService.JobServiceClient(_channel);
        await jobs.StartDrainAsync(new() { Peer = Second.Id });
        await ExpectAsync(overview => overview is { Jobs: [{ Type: JobType.Drain, Progress.BlockedPins: 1 }, ..] }
            and { Peers: [_, { Draining: true }], Problems: [{ Type: ProblemType.JobBlocked }] });
        await ExpectAsync(() => Overviews.PlanPinAsync(new() { MinCopies = 2 }), plan => plan is { Possible: false, Available: 1 });
        await jobs.CancelDrainAsync(new() { Peer = Second.Id });
    }

    private async Task CheckRolePinAsync()
    {
        var users = new UserService.UserServiceClient(_channel);
        await users.CreateUserAsync(new() { Name = "root", Role = UserRole.Admin });
        await users.CreateUserAsync(new() { Name = "anna", Role = UserRole.Pin, Limits = new() { MaxReplication = 1 } });
        var root = ToHeaders(await users.CreateKeyAsync(new() { User = "root", Force = true }));
        var anna = ToHeaders(await users.CreateKeyAsync(new() { User = "anna" }, root));

        Assert.True(await Overviews.GetOverviewAsync(new(), anna) is { Caller.Role: "pin", Peers: [], Problems: [], PinCount: 0 });
        await ExpectAsync(() => Overviews.PlanPinAsync(new(), anna), plan => plan is { Possible: true, Available: 1, Peers: [] });
        var error = await Assert.ThrowsAsync<RpcException>(async () => await Overviews.PlanPinAsync(new() { MinCopies = 2 }, anna));
        Assert.Equal(StatusCode.PermissionDenied, error.StatusCode);

        static Metadata ToHeaders(CreateKeyResponse key) => [new("authorization", $"Bearer {key.Secret}")];
    }

    private Task ExpectAsync(Func<Overview, bool> holds) => ExpectAsync(() => Overviews.GetOverviewAsync(new()), holds);

    private Task ExpectAsync<T>(Func<AsyncUnaryCall<T>> call, Func<T, bool> holds) => Eventually.HoldsAsync(
        TimeSpan.FromMinutes(1), async () => await call() is var response && holds(response) ? null : $"{response}", _cluster.Logs);
}
