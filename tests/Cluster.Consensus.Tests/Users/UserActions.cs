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

    public static async Task<T> RunAsync<T>(this User user, Func<Task<T>> call)
    {
        CallerContext.Current = new V1.Caller { User = user.Name, Role = (V1.Role)user.Role };
        return await call();
    }

    public static Task<Pin> PinAsync(this User user, TestPeer peer, int number, PinOptions? options = null) =>
        user.RunAsync(() => peer.PinAsync(TestPeer.Request(number, options)));

    public static Task<Pin> UnpinAsync(this User user, TestPeer peer, int number) => user.RunAsync(() => peer.UnpinAsync(number));

    public static PinningRequest? FindRequest(this User user, TestPeer peer, int number)
    {
        using var snapshot = peer.State.CreateSnapshot();
        return snapshot.Owned.FindNewest(user.Name, TestPeer.Cid(number));
    }

    public static PinningRequestOperations GetRequests(this TestPeer peer) =>
        new(peer.Consensus, peer.Operations, peer.Planner, peer.Clock);

    public static async Task AssertFailsAsync(ClusterErrorKind kind, string text, Task call)
    {
        var error = await Assert.ThrowsAsync<ClusterException>(() => call);
        Assert.Contains(text, error.Message);
        Assert.Equal(kind, error.Kind);
    }
}
