using Cluster.Consensus.PinningService;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Users;

/// <summary>Calls to a peer on behalf of users with the role <c>pin</c>.</summary>
internal static class UserActions
{
    public static User Alice { get; } = new("alice", UserRole.Pin, DateTimeOffset.UnixEpoch);

    public static User Bob { get; } = Alice with { Name = "bob" };

    public static PinScope GetScope(this User user) => PinScope.FromCaller(new V1.Caller { User = user.Name, Role = (V1.Role)user.Role });

    public static Task<Pin> PinAsync(this User user, TestPeer peer, int number, PinOptions? options = null) =>
        peer.Operations.PinAsync(user.GetScope(), TestPeer.Request(number, options), default).AsTask();

    public static async Task<Pin> UploadAsync(this User user, TestPeer peer, int number, long bytes, PinOptions? options = null)
    {
        var write = await peer.Operations.PlanPinAsync(user.GetScope(), TestPeer.Request(number, options), bytes, default);
        return await peer.Operations.WriteAsync(user.GetScope(), write, default);
    }

    public static Task<Pin> UnpinAsync(this User user, TestPeer peer, int number) =>
        peer.Operations.UnpinAsync(user.GetScope(), TestPeer.Cid(number), default).AsTask();

    public static PinningRequest? FindRequest(this User user, TestPeer peer, int number)
    {
        using var snapshot = peer.State.CreateSnapshot();
        return snapshot.Owned.FindNewest(user.Name, TestPeer.Cid(number));
    }

    public static PinningRequestOperations GetRequests(this TestPeer peer) =>
        new(peer.Consensus, peer.Operations, peer.Planner);

    public static async Task AssertFailsAsync(ClusterErrorKind kind, string text, Task call)
    {
        var error = await Assert.ThrowsAsync<ClusterException>(() => call);
        Assert.Contains(text, error.Message);
        Assert.Equal(kind, error.Kind);
    }
}
