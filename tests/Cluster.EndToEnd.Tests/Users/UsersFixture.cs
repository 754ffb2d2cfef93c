using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Users;

/// <summary>Two peers whose APIs a key has closed.</summary>
public sealed class UsersFixture : IAsyncLifetime
{
    public LocalCluster Cluster { get; private set; } = null!;

    public string AdminKey { get; private set; } = "";

    public async Task InitializeAsync()
    {
        Cluster = await LocalCluster.StartAsync(2, json =>
        {
            json["cluster"]!["replication_factor_min"] = 1;
            json["cluster"]!["replication_factor_max"] = 2;
        });
        await Cluster.ConnectDaemonsAsync();
        AdminKey = await Cluster.Members[0].Peer.AddUserAsync("", "--role admin root");
    }

    public async Task DisposeAsync() => await Cluster.DisposeAsync();
}
