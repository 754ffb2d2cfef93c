using Cluster.Consensus.Pinning;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using static Cluster.Consensus.Tests.Users.UserActions;

namespace Cluster.Consensus.Tests.Pinning;

/// <summary>Uploads of content that other peers hold already. Peer 3 is dead.</summary>
public sealed class RepeatedUploadTests : IAsyncLifetime
{
    private readonly TestPeer _peer = new();

    public async ValueTask InitializeAsync()
    {
        _peer.HaveFreeSpace(0, 1, 2);
        await _peer.ForceAsync(Alice.ToPin(), Bob.ToPin());
    }

    public async ValueTask DisposeAsync() => await _peer.DisposeAsync();

    [Theory]
    [InlineData("alice", "alice")]
    [InlineData("bob", "alice")]
    [InlineData("root", "alice")]
    [InlineData("alice", "root")]
    public async Task The_receiver_stays_and_the_earlier_holder_leaves(string first, string second)
    {
        await UploadAsync(first, 0);
        await UploadAsync(second, 2);

        AssertHolders(staying: [2], leaving: [0]);
        Assert.Equal(first == "root" || second == "root", ClaimRule.GetOwn(_peer.State.Find(TestPeer.Cid(1))!) is not null);
    }

    [Fact]
    public async Task An_upload_with_fewer_copies_replaces_the_dead_holder()
    {
        await UploadAsync("root", 3, 0);
        await UploadAsync("alice", 2);

        AssertHolders(staying: [0, 2], leaving: [3]);
    }

    [Fact]
    public async Task An_administrators_upload_with_fewer_copies_is_recorded_too()
    {
        await UploadAsync("root", 0, 1);
        await UploadAsync("root", 2);

        AssertHolders(staying: [0, 2], leaving: [1]);
    }

    [Fact]
    public async Task An_upload_with_more_copies_adds_only_its_receivers()
    {
        await UploadAsync("bob", 3);
        await UploadAsync("alice", 1, 2);

        AssertHolders(staying: [1, 2], leaving: [3]);
    }

    [Fact]
    public async Task A_leaving_holder_stays_when_it_receives_the_content_again()
    {
        foreach (var receiver in (int[])[0, 1, 0])
            await UploadAsync("alice", receiver);

        AssertHolders(staying: [0], leaving: [1]);
    }

    [Fact]
    public async Task A_user_does_not_move_a_pin_off_the_peers_that_an_administrator_chose()
    {
        await _peer.PinAsync(TestPeer.Request(1, TestPeer.Factors(1, 1) with { UserAllocations = [TestPeer.Id(1)] }));
        await UploadAsync("alice", 0);

        AssertHolders(staying: [1], leaving: [0]);
    }

    [Fact]
    public async Task The_receiver_is_recorded_although_another_upload_came_after_the_plan()
    {
        var planned = await PlanAsync("alice", [2]);
        await UploadAsync("bob", 0);
        await _peer.Operations.WriteAsync(Alice.GetScope(), planned, default);

        AssertHolders(staying: [2], leaving: [0]);
    }

    private static PinScope GetScope(string user) => user == "root" ? PinScope.All : (Alice with { Name = user }).GetScope();

    private ValueTask<PlannedWrite> PlanAsync(string user, int[] receivers)
    {
        var pin = TestPeer.Request(1, TestPeer.Factors(receivers.Length, receivers.Length));
        return _peer.Operations.PlanPinAsync(GetScope(user), pin with { Allocations = [.. receivers.Select(TestPeer.Id)] }, 10, default);
    }

    private async Task UploadAsync(string user, params int[] receivers) =>
        await _peer.Operations.WriteAsync(GetScope(user), await PlanAsync(user, receivers), default);

    private void AssertHolders(int[] staying, int[] leaving)
    {
        var pin = _peer.State.Find(TestPeer.Cid(1))!;
        Assert.Equal(staying.Concat(leaving).Select(TestPeer.Id).Order(), pin.Allocations!.Order());
        Assert.Equal(leaving.Select(TestPeer.Id), pin.LeavingPeers);
    }
}
