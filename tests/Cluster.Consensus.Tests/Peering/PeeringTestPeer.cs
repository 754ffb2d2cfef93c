using Cluster.Consensus.Clients;
using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Peering;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.Configuration;
using GoRpc;
using GoRpc.Msgpack;
using Libp2p;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>The network side of a peer on a loopback port, with a recording replica.</summary>
internal sealed class PeeringTestPeer : IAsyncDisposable
{
    public static readonly byte[] Secret = [.. Enumerable.Range(1, 32).Select(i => (byte)i)];

    private readonly ServiceProvider _services;

    private PeeringTestPeer(PeeringOptions settings, CapturingLoggerFactory log, TimeProvider clock, IPinTracker? tracker)
    {
        Settings = settings;
        Log = log;
        Network = new ClusterNetwork(settings, clock, log);
        Replica = new FakeReplica(Network.Host.Id);
        Protocols = new CrdtNetwork(Network, Replica, settings.ClusterName, OperationKinds.Current, log);
        Latest = new MetricCache(clock);
        var services = new ServiceCollection();
        services.AddSingleton<IConsensus>(Replica).AddSingleton(tracker ?? new FakePinTracker()).AddSingleton(Latest).AddSingleton(clock);
        ConsensusRegistration.AddPeering(services, Network, settings, log, static (_, _) => Task.CompletedTask);
        _services = services.BuildServiceProvider();
        Peering = _services.GetRequiredService<PeeringManager>();
    }

    /// <summary>A configuration with an unreachable announced address, so that only the test connects the peer.</summary>
    public static ClusterSection Hidden => Section() with { AnnounceAddresses = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/1")] };

    public PeeringOptions Settings { get; }

    public CapturingLoggerFactory Log { get; }

    public ClusterNetwork Network { get; }

    public CrdtNetwork Protocols { get; }

    public PeeringManager Peering { get; }

    public FakeReplica Replica { get; }

    public MetricCache Latest { get; }

    public PeerId Id => Network.Host.Id;

    /// <summary>Its listen address with its peer id.</summary>
    public Multiaddr Address => Network.Host.ListenAddresses[0].WithPeer(Id);

    /// <summary>The configuration of a peer on a loopback port chosen by the system, without discovery.</summary>
    public static ClusterSection Section(byte[]? secret = null) => new()
    {
        PeerName = "peer",
        Secret = secret ?? Secret,
        ListenAddresses = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")],
        MdnsInterval = GoDuration.Zero,
    };

    /// <summary>
    /// The same with an address of its own. Outbound connections use ports of 127.0.0.1 only, so that a released port of another address is not taken.
    /// </summary>
    public static ClusterSection SectionAt(string address) => Section() with { ListenAddresses = [Multiaddr.Parse($"/ip4/{address}/tcp/0")] };

    public static PeeringOptions SettingsFor(ClusterSection? section = null, PrivateKey? key = null) =>
        new() { Key = key ?? PrivateKey.GenerateEd25519(), Cluster = section ?? Section() };

    /// <param name="settings">Null for a new peer with <see cref="Section"/>.</param>
    /// <param name="prepare">Called before the start.</param>
    /// <param name="clock">Clock; the system's by default.</param>
    /// <param name="tracker">Tracker; an empty one by default.</param>
    public static async Task<PeeringTestPeer> StartAsync(
        PeeringOptions? settings = null, Action<PeeringTestPeer>? prepare = null, TimeProvider? clock = null, IPinTracker? tracker = null)
    {
        var peer = new PeeringTestPeer(settings ?? SettingsFor(), new CapturingLoggerFactory(), clock ?? TimeProvider.System, tracker);
        prepare?.Invoke(peer);
        await peer.Peering.StartAsync(CancellationToken.None);
        return peer;
    }

    /// <summary>Responds to PeerAdd as a member does, with the addresses of other members.</summary>
    public void TakesIn(params Multiaddr[] members)
    {
        var method = new UnaryMethod<PeerId, PeerInfo>(
            new ServiceId("Cluster", "PeerAdd"), RpcPolicy.Open, static (ref MsgpackReader reader) => reader.Peer(), PeerCodec.Write, static writer => writer.MapHeader(0),
            (_, newcomer, _) => new(new PeerInfo { Id = newcomer, ClusterPeers = [newcomer], ClusterPeersAddresses = members }));
        var server = new RpcServer([method], static _ => true);
        Network.Host.Handle("/ipfscluster/1.0/rpc", (stream, token) => server.ServeAsync(stream.RemotePeer, stream, token));
    }

    public Task DialAsync(PeeringTestPeer other, CancellationToken cancellationToken) => Network.Host.DialAsync(other.Address, cancellationToken);

    /// <summary>Completes when a connection to the other is there.</summary>
    public async Task ConnectedToAsync(PeerId other, CancellationToken cancellationToken)
    {
        var connected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var observing = Network.Host.Observe(new ConnectedObserver(other, connected));
        if (!Network.Host.IsConnected(other))
            await connected.Task.WaitAsync(cancellationToken);
    }

    public ValueTask DisposeAsync() => _services.DisposeAsync();

    private sealed class ConnectedObserver(PeerId other, TaskCompletionSource connected) : IHostObserver
    {
        public void OnConnected(PeerConnection connection)
        {
            if (connection.RemotePeer == other)
                connected.TrySetResult();
        }
    }
}

/// <summary>Stores log messages and signals new ones.</summary>
internal sealed class CapturingLoggerFactory : ILoggerFactory
{
    private readonly Lock _lock = new();
    private readonly List<(string Facility, LogLevel Level, string Text)> _lines = [];
    private readonly List<(string Part, TaskCompletionSource<string> Found)> _waiting = [];

    /// <summary>Raised on the thread that logs, so that a test can hold the code at a message.</summary>
    public event Action<string>? Logged;

    public IReadOnlyList<(string Facility, LogLevel Level, string Text)> Lines
    {
        get
        {
            lock (_lock)
                return [.. _lines];
        }
    }

    public Task<string> LineWithAsync(string part, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_lines.FirstOrDefault(l => l.Text.Contains(part, StringComparison.Ordinal)) is { Text: { } text })
                return Task.FromResult(text);
            var found = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            _waiting.Add((part, found));
            return found.Task.WaitAsync(cancellationToken);
        }
    }

    public ILogger CreateLogger(string categoryName) => new Logger(this, categoryName);

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public void Dispose()
    {
    }

    private void Add(string facility, LogLevel level, string text)
    {
        lock (_lock)
        {
            _lines.Add((facility, level, text));
            foreach (var (_, found) in _waiting.Where(w => text.Contains(w.Part, StringComparison.Ordinal)))
                found.TrySetResult(text);
        }

        Logged?.Invoke(text);
    }

    private sealed class Logger(CapturingLoggerFactory lines, string facility) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            lines.Add(facility, logLevel, formatter(state, exception));
    }
}
