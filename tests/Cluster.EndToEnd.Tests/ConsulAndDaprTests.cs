using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.Services;

namespace Cluster.EndToEnd.Tests;

/// <summary>A peer with a Consul agent and a Dapr sidecar beside it; both are stand-ins.</summary>
[Trait("Category", "EndToEnd")]
public sealed class ConsulAndDaprTests(ITestOutputHelper output)
{
    [Fact]
    public async Task A_peer_finds_its_services_by_Consul_and_reports_a_pin_to_Dapr()
    {
        await using var agent = await FakeConsulAgent.StartAsync();
        var sidecar = new FakeSidecar();
        await using var sidecarServer = await GrpcTestServer.StartAsync(sidecar);
        await using var cluster = await ClusterBuilder.DefaultPeers().CreateAsync();
        var peer = cluster.Peer;
        peer.Variables["CLUSTER_CONSUL_ADDR"] = agent.Address;
        peer.Variables["CONSUL_HTTP_TOKEN"] = FakeConsulAgent.Token;
        peer.Variables["DAPR_GRPC_PORT"] = sidecarServer.Channel.Target[(sidecarServer.Channel.Target.LastIndexOf(':') + 1)..];
        await peer.StartDaemonAsync();
        Assert.Equal(
            ["connector", "consensus", "gateway", "monitor", "tracker"], agent.Services.Select(static service => service["ipfs-cluster-peer1-".Length..]).Order(StringComparer.Ordinal));

        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        await using var report = limit.Token.Register(() => output.WriteLine(peer.Log));

        // Events begin with the first position, which the file keeps.
        await Eventually.HoldsAsync(() => File.Exists(Path.Combine(peer.Folder, "published-events")));
        var cid = InlineCids.Create(93, 0);
        using var answer = await peer.Http.PostAsync(new Uri($"pins/{cid}", UriKind.Relative), null, limit.Token);
        Assert.True(answer.IsSuccessStatusCode);
        var pin = JsonNode.Parse((await sidecar.Events.Reader.ReadAsync(limit.Token)).Data.ToStringUtf8())!;
        Assert.Equal(("io.ipfscluster.pin.added", cid), (pin["type"]!.GetValue<string>(), pin["subject"]!.GetValue<string>()));
        Assert.Equal(0, await peer.StopDaemonAsync());
        Assert.Empty(agent.Services);
    }
}
