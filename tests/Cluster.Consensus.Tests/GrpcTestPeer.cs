using System.Net.Sockets;
using Cluster.Consensus.Clients;
using Cluster.Consensus.Peering;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Services;
using Cluster.Consensus.Tests.Peering;
using Cluster.Hosting.Server;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests;

/// <summary>A peer's core behind a real gRPC server on a Unix socket, and a client of it.</summary>
internal sealed class GrpcTestPeer : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly GrpcChannel _channel;
    private readonly string _socket;

    private GrpcTestPeer(TestPeer peer, PeeringManager peering, WebApplication application, GrpcChannel channel, string socket)
    {
        Peer = peer;
        Peering = peering;
        _application = application;
        _channel = channel;
        _socket = socket;
        Cluster = new V1.Cluster.ClusterClient(channel);
        State = new V1.State.StateClient(channel);
        Network = new V1.PeerNetwork.PeerNetworkClient(channel);
    }

    public TestPeer Peer { get; }

    public PeeringManager Peering { get; }

    public V1.Cluster.ClusterClient Cluster { get; }

    public V1.State.StateClient State { get; }

    public V1.PeerNetwork.PeerNetworkClient Network { get; }

    public CallInvoker Invoker => _channel.CreateCallInvoker();

    public static async Task<GrpcTestPeer> StartAsync(ClusterOptions? settings = null, Action<Grpc.AspNetCore.Server.GrpcServiceOptions>? configure = null)
    {
        var setup = PeeringTestPeer.SettingsFor();
        var network = new ClusterNetwork(setup, TimeProvider.System, NullLoggerFactory.Instance);
        var peer = new TestPeer(settings, remote: new RemotePeers(network.Host, TimeProvider.System));
        var peering = new PeeringManager(network, setup, peer.Consensus, peer.Remote, peer.Tracker, peer.Metrics, _ => Task.CompletedTask, TimeProvider.System, NullLoggerFactory.Instance);
        await peering.StartAsync(CancellationToken.None);
        var socket = Path.Combine(Path.GetTempPath(), $"c{Guid.NewGuid():n}.sock");
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.ConfigureKestrel(k => k.ListenUnixSocket(socket, l => l.Protocols = HttpProtocols.Http2));
        builder.Services.AddSingleton(TimeProvider.System).AddSingleton(peer.Settings);
        builder.Services.AddSingleton(new ExceptionInterceptor(NullLogger<ExceptionInterceptor>.Instance, new ErrorTranslator(NullLogger.Instance)));
        builder.Services.AddSingleton<ILogger>(NullLogger.Instance);
        builder.Services.AddGrpc(options =>
        {
            options.Interceptors.Add<ExceptionInterceptor>();
            configure?.Invoke(options);
        });
        builder.Services.AddSingleton(peering).AddSingleton<IConsensus>(peer.Consensus).AddSingleton(peer.SelfPeer)
            .AddSingleton<IPinTracker>(peer.Tracker).AddSingleton<IIpfsConnector>(peer.Daemon).AddSingleton<IRemotePeers>(peer.Remote);
        builder.Services.AddSingleton(provider => peer.Create<ClusterService>(peering, provider.GetRequiredService<IHostApplicationLifetime>()));
        builder.Services.AddSingleton<StateService>().AddSingleton<PeerNetworkService>();
        builder.Services.AddSingleton(provider => new GrpcMethods([new(typeof(ClusterService)), new(typeof(StateService)), new(typeof(PeerNetworkService))], provider));
        builder.Services.AddSingleton<IServiceMethodProvider<GrpcMethods>>(provider => provider.GetRequiredService<GrpcMethods>());
        var application = builder.Build();
        application.MapGrpcService<GrpcMethods>();
        await application.StartAsync();
        var channel = GrpcChannel.ForAddress("http://localhost", new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler
            {
                ConnectCallback = async (_, token) =>
                {
                    var connection = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                    await connection.ConnectAsync(new UnixDomainSocketEndPoint(socket), token);
                    return new NetworkStream(connection, ownsSocket: true);
                },
            },
        });
        return new GrpcTestPeer(peer, peering, application, channel, socket);
    }

    public async ValueTask DisposeAsync()
    {
        _channel.Dispose();
        await _application.DisposeAsync();
        await Peering.DisposeAsync();
        await Peer.DisposeAsync();
        File.Delete(_socket);
    }
}
