using System.Threading.Channels;
using Cluster.Consensus.Peering;
using Cluster.Hosting.Workers;
using Cluster.Testing.Services;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>Tests of connecting the IPFS daemons of the members.</summary>
public sealed class IpfsSwarmConnectorTests : IAsyncLifetime
{
    private const string Address = "/ip4/192.0.2.2/tcp/4001/p2p/12D3KooWRawPbxPtP1eZaJpumGnyWX2DcUyd3RQnydr3eAto4Az7";
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(30);

    private readonly CancellationTokenSource _limit = new(TimeSpan.FromSeconds(120));
    private readonly RecordingTimeProvider _clock = new();
    private readonly ScriptedConnector _connector = new();
    private GrpcTestServer _server = null!;
    private WorkerHost _swarm = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await GrpcTestServer.StartAsync(_connector);
        _swarm = CreateHost(repeats: false);
        await _swarm.StartAsync(CancellationToken.None);
    }

    public async ValueTask DisposeAsync()
    {
        await _swarm.StopAsync(CancellationToken.None);
        _swarm.Dispose();
        await _server.DisposeAsync();
        _limit.Dispose();
    }

    [Fact]
    public async Task An_IPFS_daemon_that_starts_late_is_connected_after_the_delay()
    {
        _connector.Send(new V1.DaemonHealth { Error = "connection refused" });
        _connector.Send(Up("a"));

        Assert.Equal([Address], await ConnectedAsync());
    }

    [Fact]
    public async Task A_replaced_IPFS_daemon_is_connected_again()
    {
        _connector.Send(Up("a"));
        await ConnectedAsync();

        _connector.Send(Up("b"));

        Assert.Equal([Address], await ConnectedAsync());
    }

    [Fact]
    public async Task The_IPFS_daemon_is_connected_again_after_a_restart_of_the_connector()
    {
        _connector.Send(Up("a"));
        await ConnectedAsync();

        _connector.Restart();
        _connector.Send(Up("a"));

        Assert.Equal([Address], await ConnectedAsync());
    }

    [Fact]
    public async Task In_a_private_network_the_IPFS_daemons_are_connected_again_and_again()
    {
        using var repeating = CreateHost(repeats: true);
        await repeating.StartAsync(_limit.Token);

        Assert.Equal([Address], await ConnectedAsync());
        Assert.Equal([Address], await ConnectedAsync());
        await repeating.StopAsync(_limit.Token);
    }

    [Fact]
    public async Task A_repeated_round_is_left_out_until_an_IPFS_daemon_is_not_connected()
    {
        var looks = 0;
        using var repeating = CreateHost(repeats: true, () => Interlocked.Increment(ref looks) <= 3 ? ["b"] : ["b", "c"]);
        await repeating.StartAsync(_limit.Token);

        await ConnectedAsync();
        await ConnectedAsync();
        Assert.InRange(Volatile.Read(ref looks), 4, int.MaxValue);
        await repeating.StopAsync(_limit.Token);
    }

    private static V1.DaemonHealth Up(string id) => new() { Up = true, Id = new V1.IpfsId { Id = id } };

    private static async IAsyncEnumerable<V1.PeerInfo> Members([System.Runtime.CompilerServices.EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await Task.Yield();
        cancellationToken.ThrowIfCancellationRequested();
        yield return Member(1, "/ip4/192.0.2.1/tcp/4001");
        yield return Member(2, Address);
        yield return new V1.PeerInfo { Id = ByteString.CopyFrom(TestPeer.Id(3).Bytes), Error = "unreachable" };
    }

    private static V1.PeerInfo Member(int number, string address) =>
        new() { Id = ByteString.CopyFrom(TestPeer.Id(number).Bytes), Ipfs = new V1.IpfsId { Id = "x", Addresses = { address } } };

    private WorkerHost CreateHost(bool repeats, Func<IReadOnlyCollection<string>>? listDaemons = null)
    {
        var swarm = new IpfsSwarmConnector(TestPeer.Id(1), _server.Channel.CreateCallInvoker(), Members, Delay, _clock, NullLogger.Instance)
        {
            Repeats = repeats,
            ListDaemons = listDaemons,
        };
        var runner = new WorkerRunner(Failures.IsExpected, _clock, NullLogger.Instance);
        return new(runner, [swarm, swarm.CreateHealthWatcher()], Task.CompletedTask);
    }

    private async Task<IEnumerable<string>> ConnectedAsync()
    {
        var connected = _connector.Connects.Reader.ReadAsync(_limit.Token).AsTask();
        await _clock.PassUntilAsync(connected, Delay);
        return (await connected).Addresses;
    }

    private sealed class ScriptedConnector : V1.Connector.ConnectorBase
    {
        private Channel<V1.DaemonHealth> _health = Channel.CreateUnbounded<V1.DaemonHealth>();

        public Channel<V1.SwarmConnectRequest> Connects { get; } = Channel.CreateUnbounded<V1.SwarmConnectRequest>();

        public void Send(V1.DaemonHealth health) => _health.Writer.TryWrite(health);

        public void Restart() => Interlocked.Exchange(ref _health, Channel.CreateUnbounded<V1.DaemonHealth>()).Writer.Complete();

        public override async Task WatchHealth(V1.Empty request, IServerStreamWriter<V1.DaemonHealth> responseStream, ServerCallContext context)
        {
            await foreach (var health in Volatile.Read(ref _health).Reader.ReadAllAsync(context.CancellationToken))
                await responseStream.WriteAsync(health);
        }

        public override Task<V1.SwarmPeersResponse> SwarmPeers(V1.Empty request, ServerCallContext context) =>
            Task.FromResult(new V1.SwarmPeersResponse { Peers = { "b" } });

        public override Task<V1.Empty> SwarmConnect(V1.SwarmConnectRequest request, ServerCallContext context)
        {
            Connects.Writer.TryWrite(request);
            return Task.FromResult(new V1.Empty());
        }
    }
}
