using Cluster.Consensus.Copies;
using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Status;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.PeerRpc;

/// <summary>A <see cref="TestPeer"/> behind a libp2p host on loopback, which serves the peer RPC and calls the others.</summary>
internal sealed class RpcTestPeer : IAsyncDisposable
{
    private readonly PeerRpcServer _endpoint;

    private RpcTestPeer(Libp2pHost host, string name, PeerRpcClientOptions? calls, PeerRpcServerOptions? served, IPinTracker? tracker, TimeProvider? clock,
        TimeProvider? serverClock)
    {
        Host = host;
        Remote = new RemotePeers(host, clock ?? TimeProvider.System, calls ?? Patient);
        var settings = new ClusterOptions { PeerName = name, AllocateBy = ["freespace"] };
        Core = new TestPeer(settings, id: host.Id, remote: Remote, wrap: inner => new FakePeersetConsensus(inner, host.Id), replace: Add);
        _endpoint = new PeerRpcServer(host, Parts with { Time = serverClock ?? TimeProvider.System }, served);

        void Add(IServiceCollection services)
        {
            services.AddSingleton<PeerRpcDependencies>().AddSingleton<InboundUploads>();
            if (tracker is not null)
                services.AddSingleton(tracker);
        }
    }

    /// <summary>Limits of calls that none reaches for mere slowness.</summary>
    public static PeerRpcClientOptions Patient { get; } = new() { Call = TimeSpan.FromMinutes(10), IdleTimeout = TimeSpan.FromMinutes(10) };

    public Libp2pHost Host { get; }

    public RemotePeers Remote { get; }

    public TestPeer Core { get; }

    public FakePeersetConsensus Consensus => (FakePeersetConsensus)Core.Consensus;

    public PeerRpcDependencies Parts => Core.Get<PeerRpcDependencies>();

    public IPinTracker Tracker => Core.Get<IPinTracker>();

    public GlobalStatus Status => Core.Status;

    public GlobalStatusListing Listing => Core.Listing;

    public PeerId Id => Host.Id;

    public int ServedNow => _endpoint.ActiveCalls;

    public static async Task<RpcTestPeer> StartAsync(
        string name, PeerRpcClientOptions? calls = null, PeerRpcServerOptions? served = null, IPinTracker? tracker = null, TimeProvider? clock = null,
        TimeProvider? serverClock = null)
    {
        var host = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519(), Listen = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")] });
        var peer = new RpcTestPeer(host, name, calls, served, tracker, clock, serverClock);
        await host.StartAsync();
        return peer;
    }

    /// <summary>Creates members of one cluster that trust each other and have each other's addresses.</summary>
    /// <param name="count">Number of peers.</param>
    /// <param name="calls">Client options; <see cref="Patient"/> by default.</param>
    /// <param name="served">Server options; the defaults if null.</param>
    /// <param name="tracker">Creates each peer's tracker.</param>
    /// <param name="clock">Clock for timeouts; the system's by default.</param>
    /// <param name="serverClock">Clock for the notices of the receiver of an upload; the system's by default.</param>
    public static async Task<RpcTestPeer[]> ClusterAsync(
        int count, PeerRpcClientOptions? calls = null, PeerRpcServerOptions? served = null, Func<int, IPinTracker>? tracker = null, TimeProvider? clock = null,
        TimeProvider? serverClock = null)
    {
        var peers = await Task.WhenAll(Enumerable.Range(0, count).Select(n => StartAsync($"peer{n}", calls, served, tracker?.Invoke(n), clock, serverClock)));
        foreach (var peer in peers)
        {
            foreach (var other in peers.Where(p => p != peer))
                peer.Meet(other);
        }

        return peers;
    }

    /// <summary>Serves peer methods, in place of earlier handlers of the same protocols.</summary>
    public void Serve(params PeerHandler[] handlers) => Serve(Core.Settings, handlers);

    public void Serve(ClusterOptions options, params PeerHandler[] handlers)
    {
        foreach (var handler in handlers)
            Host.RemoveHandler(handler.Method.Protocol);
        Assert.True(new Libp2pPeerListener(Host, new PeerCallServer(handlers, Consensus, options)).StartAsync(default).IsCompletedSuccessfully);
    }

    /// <summary>Creates a caller, by default with the peer's fake clock, and with the handlers for calls to itself.</summary>
    public IPeerCalls CreateCalls(TimeProvider? clock = null, params PeerHandler[] local) => new PeerCallClient(
        new Libp2pPeerTransport(Host), new PeerCallServer(local, Consensus, Core.Settings), clock ?? Core.Clock, NullLogger.Instance);

    /// <summary>Adds another peer's address, makes it a member and trusts it.</summary>
    public void Meet(RpcTestPeer other)
    {
        Host.Peerstore.AddAddresses(other.Id, other.Host.ListenAddresses, AddressTtl.Permanent);
        Consensus.Members.Add(other.Id);
        Consensus.Trusted.Add(other.Id);
    }

    /// <summary>
    /// Calls another peer, and is called by it, many times on their connection. What one sends to the other meanwhile, and is not held back, goes its
    /// way: frames leave in the order in which they were written.
    /// </summary>
    public async Task RoundTripsAsync(RpcTestPeer other)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        for (var i = 0; i < 30; i++)
        {
            await Remote.CallBackAsync(other.Id, limit.Token);
            await other.Remote.CallBackAsync(Id, limit.Token);
        }
    }

    public async ValueTask DisposeAsync()
    {
        _endpoint.Dispose();
        await Host.DisposeAsync();
        await Core.DisposeAsync();
    }
}
