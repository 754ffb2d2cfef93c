using Cluster.Contracts.V1;
using Cluster.Hosting;
using Cluster.Testing.FakeIpfs;
using Cluster.Testing.Services;
using Grpc.Core;
using Xunit;

namespace Cluster.Connector.Tests;

[Trait("Category", "Slow")]
public sealed class ConnectorProcessTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task The_process_serves_its_daemon_and_stops_in_order_with_streams_open()
    {
        await using var daemon = new ScriptedIpfsDaemon();
        await using var process = ServiceProcess.Start(
            ServiceName.Connector, ServiceProcess.NewFolder(), ("CLUSTER_IPFSHTTP_NODEMULTIADDRESS", $"/ip4/127.0.0.1/tcp/{daemon.Daemon.Port}"));
        var client = new Contracts.V1.Connector.ConnectorClient(process.Channels.For(ServiceName.Connector));
        await UntilAnsweredAsync(async () => await client.IdAsync(new ConnectorIdRequest()));
        Assert.Equal(1000u, (await client.RepoStatAsync(new Empty())).StorageMax);
        using var health = client.WatchHealth(new Empty());
        Assert.True(await health.ResponseStream.MoveNext(default));
        Assert.Equal(0, await process.StopAsync(Patience));
        var ended = await Assert.ThrowsAsync<RpcException>(async () => await health.ResponseStream.ReadAllAsync().ToListAsync());
        // By the service: a stop that the streams held up would be cut, and they with it.
        Assert.True((ended.StatusCode, ended.Status.Detail) == (StatusCode.Unavailable, "the connector is shutting down"), $"{ended}\n{process.Log}");
    }

    [Fact]
    public async Task The_secret_of_the_variable_is_sent_to_the_IPFS_daemon()
    {
        await using var daemon = new ScriptedIpfsDaemon();
        await using var process = ServiceProcess.Start(
            ServiceName.Connector, ServiceProcess.NewFolder(),
            ("CLUSTER_IPFSHTTP_NODEMULTIADDRESS", $"/ip4/127.0.0.1/tcp/{daemon.Daemon.Port}"), ("CLUSTER_IPFSHTTP_APIAUTH", "bearer:t0ken"));
        var client = new Contracts.V1.Connector.ConnectorClient(process.Channels.For(ServiceName.Connector));
        await UntilAnsweredAsync(async () => await client.IdAsync(new ConnectorIdRequest()));
        Assert.All(daemon.Daemon.Received, request => Assert.Equal("Bearer t0ken", request.Header("Authorization")));
        Assert.NotEmpty(daemon.Daemon.Received);
        Assert.DoesNotContain("t0ken", process.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_invalid_IPFS_address_stops_the_start_with_advice()
    {
        await using var process = ServiceProcess.Start(
            ServiceName.Connector, ServiceProcess.NewFolder(), ("CLUSTER_IPFSHTTP_NODEMULTIADDRESS", "/ip4/127.0.0.1/udp/5001"));
        Assert.Equal(StartupException.ExitCode, await process.WaitAsync(Patience));
        Assert.Contains("expected /ip4/<address>/tcp/<port>", process.Log, StringComparison.Ordinal);
    }

    private static Task UntilAnsweredAsync(Func<Task> ask) => Eventually.HoldsAsync(Patience, async () =>
    {
        try
        {
            await ask();
            return null;
        }
        catch (RpcException failure) when (failure.StatusCode == StatusCode.Unavailable)
        {
            return failure.Message;
        }
    });
}
