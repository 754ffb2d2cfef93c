using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Users;

/// <summary>Two peers whose APIs a key has closed.</summary>
public sealed class UsersFixture : SharedCluster
{
    protected override ClusterBuilder Builder => ClusterBuilder.Peers(2).WithCopies(1, 2).WithKeys();

    protected override Task PrepareAsync()
    {
        // The tests also send requests without a key.
        foreach (var peer in Cluster.Peers)
            peer.Http.DefaultRequestHeaders.Authorization = null;
        return Task.CompletedTask;
    }
}
