using Cluster.Consensus.Clients;
using Cluster.Consensus.Peering;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Services;
using Cluster.Consensus.Tests.Peering;
using Cluster.Hosting;
using Cluster.Hosting.Clients;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests;

/// <summary>A <see cref="TestPeer"/> behind the real host of the service, and clients of its Unix socket.</summary>
internal sealed class GrpcTestPeer : IAsyncDisposable
{
    private readonly RegisteredPeer _server;
    private readonly GrpcChannel _channel;

    private GrpcTestPeer(TestPeer peer, RegisteredPeer server)
    {
        Peer = peer;
        _server = server;

        // The channel has none of the product's interceptors, so that the tests see exactly what the server sends.
        var endpoint = server.Get<ServiceEndpoints>().GetTarget(ServiceName.Consensus);
        var connector = new ServiceConnectCallback(endpoint, null, TimeProvider.System);
        var handler = new SocketsHttpHandler { ConnectCallback = connector.ConnectAsync };
        _channel = GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions { HttpHandler = handler, DisposeHttpClient = true });
    }

    public TestPeer Peer { get; }

    public PeeringManager Peering => _server.Get<PeeringManager>();

    public V1.Cluster.ClusterClient Cluster => new(_channel);

    public V1.State.StateClient State => new(_channel);

    public V1.PeerNetwork.PeerNetworkClient Network => new(_channel);

    public CallInvoker Invoker => _channel.CreateCallInvoker();

    public static async Task<GrpcTestPeer> StartAsync(Action<GrpcServiceOptions>? configure = null)
    {
        var peering = PeeringTestPeer.SettingsFor();
        var network = new ClusterNetwork(peering, TimeProvider.System, NullLoggerFactory.Instance);
        var peer = new TestPeer(remote: new RemotePeers(network.Host, TimeProvider.System));
        var server = await RegisteredPeer.StartPartsAsync(service =>
        {
            var parts = service.Services;
            ConsensusRegistration.AddPeering(parts, network, peering, NullLoggerFactory.Instance, static (_, _) => Task.CompletedTask);
            service.MapGrpc<ClusterService>();
            service.MapGrpc<StateService>();
            service.MapGrpc<PeerNetworkService>();
            parts.Configure<GrpcServiceOptions>(options => configure?.Invoke(options));

            // A later registration replaces an earlier one.
            parts.AddSingleton(peer.Settings).AddSingleton(peer.Consensus).AddSingleton(peer.SelfPeer).AddSingleton(peer.Metrics);
            parts.AddSingleton<IPinTracker>(peer.Tracker).AddSingleton<IIpfsConnector>(peer.Daemon).AddSingleton(peer.Remote);
            parts.AddSingleton(peer.Create<Consensus.Replication.PinsetCatchUp>());
            parts.AddSingleton<IErrorTranslator>(peer.Create<ErrorTranslator>());
            parts.AddSingleton(p =>
                peer.Create<ClusterService>(p.GetRequiredService<PeeringManager>(), p.GetRequiredService<IHostApplicationLifetime>()));
        });
        var served = new GrpcTestPeer(peer, server);
        await served.Peering.StartAsync(CancellationToken.None);
        return served;
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _server.DisposeAsync();
        await Peer.DisposeAsync();
    }
}
