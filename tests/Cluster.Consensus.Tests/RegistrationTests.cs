using Cluster.Consensus.Lifetime;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Serving;
using Cluster.Hosting.Server;
using Cluster.Hosting.Workers;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Consensus.Tests;

public sealed class RegistrationTests
{
    [Theory]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task The_state_starts_first_and_the_handlers_start_before_the_host_listens(string mode)
    {
        await using var peer = await RegisteredPeer.StartAsync(mode);
        var order = peer.Services.GetServices<IHostedService>().Select(part => part.GetType())
            .SkipWhile(type => type.Assembly == typeof(WorkerRunner).Assembly).ToList();
        Type[] first =
        [
            typeof(StateHostedService), typeof(JobShutdown), typeof(PeerRpcHostedService), typeof(Libp2pPeerListener),
            typeof(ContentProtocol), typeof(PeeringHostedService),
        ];
        Assert.Equal(first, order.Take(first.Length));
        Assert.InRange(order.IndexOf(typeof(WorkerHost)), first.Length, order.IndexOf(typeof(StartupWorker)));
        Assert.Contains(peer.Get<WorkerRunner>().GetStatuses(), status => status.Name.StartsWith(mode + "-"));
    }

    [Theory]
    [InlineData("false")]
    [InlineData("true")]
    public async Task Every_gRPC_service_can_be_created_and_every_worker_has_its_own_name(string isFollower)
    {
        await using var peer = await RegisteredPeer.StartAsync(variables: new() { ["CLUSTER_FOLLOWERMODE"] = isFollower });
        Assert.All(peer.Services.GetServices<ServiceBinding>(), service => Assert.NotNull(peer.Services.GetService(service.Type)));
        var names = peer.Get<WorkerRunner>().GetStatuses().Select(status => status.Name).ToList();
        Assert.Distinct(names);
        Assert.Superset(new HashSet<string> { "move-starter", "crdt-rebroadcast", "crdt-state-merger" }, names.ToHashSet());
        Assert.Superset(new HashSet<string> { "metric-receiver", "metric-relay", "alert-watcher", "ipfs-swarm" }, names.ToHashSet());
        Assert.Contains("health-metrics", names);
    }
}
