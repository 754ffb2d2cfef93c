using Cluster.Hosting.Discovery;
using Cluster.Testing.Services;
using Grpc.Health.V1;

namespace Cluster.Hosting.Tests;

/// <summary>Services that find each other by Consul.</summary>
public sealed class ConsulTests
{
    private static DateTime Soon => DateTime.UtcNow.AddMinutes(1);

    private static Dictionary<string, string> Variables(FakeConsulAgent agent) =>
        new() { ["CLUSTER_CONSUL_ADDR"] = agent.Address, ["CONSUL_HTTP_TOKEN"] = FakeConsulAgent.Token, ["CLUSTER_PEERNAME"] = "one" };

    [Fact]
    public async Task A_service_is_found_by_Consul_also_after_agent_and_service_restarted()
    {
        await using var agent = await FakeConsulAgent.StartAsync();
        var variables = Variables(agent);
        await using var peer = new TestPeer(variables);
        // The call waits until the service is registered.
        var client = new Grpc.Health.V1.Health.HealthClient(peer.Channels.For(ServiceName.Tracker));
        var early = client.CheckAsync(new HealthCheckRequest(), deadline: Soon).ResponseAsync;
        var tracker = await peer.StartAsync(ServiceName.Tracker);
        Assert.Equal(HealthCheckResponse.Types.ServingStatus.Serving, (await early).Status);
        Assert.Equal(["ipfs-cluster-one-tracker"], agent.Services);

        await tracker.StopAsync();
        Assert.Empty(agent.Services);
        await peer.StartAsync(ServiceName.Tracker);
        await client.CheckAsync(new HealthCheckRequest(), deadline: Soon);

        // The next renewal of the check registers the service again.
        agent.Forget();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var consul = ConsulAgent.FromEnvironment(variables.GetValueOrDefault, "one")!;
        await consul.FindAsync("tracker", limit.Token);
    }

    [Fact]
    public async Task A_service_is_replaced_at_once_when_its_machine_fails()
    {
        await using var agent = await FakeConsulAgent.StartAsync();
        var variables = Variables(agent);
        await using var peer = new TestPeer(variables);
        var client = new Grpc.Health.V1.Health.HealthClient(peer.Channels.For(ServiceName.Tracker));
        using var consul = ConsulAgent.FromEnvironment(variables.GetValueOrDefault, "one")!;
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        var failed = await peer.StartAsync(ServiceName.Tracker);
        var address = await consul.FindAsync("tracker", limit.Token);
        agent.Detach("ipfs-cluster-one-tracker");
        await failed.StopAsync();

        // Its check still passes; the one that started later is preferred.
        Assert.Equal(address, await consul.FindAsync("tracker", limit.Token));
        var replacement = await peer.StartAsync(ServiceName.Tracker);
        await client.CheckAsync(new HealthCheckRequest(), deadline: Soon);
        await replacement.StopAsync();

        // Without a replacement, callers wait for one as soon as the check has expired.
        agent.Expire();
        var next = consul.FindAsync("tracker", limit.Token);
        await peer.StartAsync(ServiceName.Tracker);
        Assert.NotEqual(address, await next);
    }

    [Fact]
    public async Task A_service_is_found_while_Consul_has_no_leader()
    {
        await using var agent = await FakeConsulAgent.StartAsync();
        using var consul = ConsulAgent.FromEnvironment(Variables(agent).GetValueOrDefault, "one")!;
        await consul.RegisterAsync(ServiceName.Tracker, "127.0.0.1", 9201, DateTimeOffset.UnixEpoch, TimeSpan.FromMinutes(1), default);
        agent.HasLeader = false;
        Assert.Equal(9201, (await consul.FindAsync("tracker", default)).Port);
    }

    [Theory]
    [InlineData("ftp://127.0.0.1")]
    [InlineData("::")]
    public void An_address_that_is_none_ends_the_start(string address)
    {
        var error = Assert.Throws<StartupException>(() => ConsulAgent.FromEnvironment(name => name == "CLUSTER_CONSUL_ADDR" ? address : null, "one"));
        Assert.Contains($"\"{address}\" is not the address of a Consul agent", error.Message, StringComparison.Ordinal);
    }
}
