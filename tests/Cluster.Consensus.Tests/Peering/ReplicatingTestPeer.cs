using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Peering;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.CrdtReplication;
using Cluster.Model.Configuration;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Storage;
using Crdt;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Tests.Peering;

/// <summary>A replica with a real database and a loopback port; counts its requests.</summary>
internal sealed class ReplicatingTestPeer : IAsyncDisposable
{
    /// <summary>Configuration with an unreachable announced address, so that only the test connects the peer.</summary>
    public static readonly ClusterSection Hidden = PeeringTestPeer.Section() with { AnnounceAddresses = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/1")] };

    private readonly string _folder = Directory.CreateTempSubdirectory("linked-peer-test-").FullName;
    private readonly Database _database;

    /// <param name="pins">Number of initial pins, one per node.</param>
    /// <param name="clock">Clock of the network; the system's by default.</param>
    /// <param name="settings">Options; all peers are trusted by default.</param>
    public ReplicatingTestPeer(int pins = 0, TimeProvider? clock = null, CrdtOptions? settings = null)
    {
        _database = Database.Open(_folder, new DatabaseOptions { Format = PinStore.Format });
        State = PinStore.Open(_database);
        if (pins > 0)
            LinearHistory.Write(State, 0, pins);
        var peering = PeeringTestPeer.SettingsFor(Hidden);
        Network = new ClusterNetwork(peering, clock ?? TimeProvider.System, Log);
        Consensus = new CrdtConsensus(
            Network.Host.Id, State, settings ?? new CrdtOptions(), new MetricCache(TimeProvider.System), TimeProvider.System, new Random(1), Log.CreateLogger("crdt"));
        Protocols = new CrdtNetwork(Network, Consensus, peering.ClusterName, OperationKinds.Current, Log);
        Asked = new CountingCrdtNetwork(Protocols);
    }

    public CapturingLoggerFactory Log { get; } = new();

    public PinStore State { get; }

    public ClusterNetwork Network { get; }

    public CrdtNetwork Protocols { get; }

    public CrdtConsensus Consensus { get; }

    /// <summary>Counts of requests to other peers.</summary>
    public CountingCrdtNetwork Asked { get; }

    public PeerId Id => Network.Host.Id;

    public IReadOnlyDictionary<BlockId, ulong> Heads => MerkleCrdt.Open(new CrdtStoreReader(State)).Heads;

    public async Task<ReplicatingTestPeer> StartAsync()
    {
        Consensus.Start(Asked);
        Consensus.StartHistory(Network.Host);
        await Network.StartAsync(CancellationToken.None);
        return this;
    }

    public Task<PeerConnection> DialAsync(ReplicatingTestPeer other) => Network.Host.DialAsync(other.Network.Host.ListenAddresses[0].WithPeer(other.Id));

    public Task PinAsync(int number) =>
        Consensus.CommitAsync([StateOperation.Put(CrdtTestPeer.Pin(number))], CancellationToken.None).AsTask();

    public Task UntilAsync(Func<bool> holds) => Eventually.HoldsAsync(holds);

    /// <summary>Waits until this peer has all that another has, then compares them byte for byte.</summary>
    public async Task CatchUpAsync(ReplicatingTestPeer other)
    {
        await UntilAsync(() => MerkleCrdt.Open(new CrdtStoreReader(State)) is { Missing.Count: 0 } core && core.Heads.SequenceEqual(other.Heads));
        Assert.Equal(CrdtTestPeer.Export(other.State), CrdtTestPeer.Export(State));
    }

    public async ValueTask DisposeAsync()
    {
        await Consensus.DisposeAsync();
        await Network.DisposeAsync();
        _database.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>Counts the requests to a network.</summary>
    internal sealed class CountingCrdtNetwork(CrdtNetwork network) : ICrdtNetwork
    {
        private int _fetches;
        private int _streams;
        private int _told;
        private int _waitsFor;

        /// <summary>Number of blocks requested one by one.</summary>
        public int Fetches => Volatile.Read(ref _fetches);

        /// <summary>Number of requested streams of ancestors.</summary>
        public int Streams => Volatile.Read(ref _streams);

        /// <summary>Number of blocks received as ancestors.</summary>
        public int Told => Volatile.Read(ref _told);

        /// <summary>The number of the ancestor that it waited for last.</summary>
        public int WaitsFor => Volatile.Read(ref _waitsFor);

        public void Announce(ReadOnlyMemory<byte> message) => network.Announce(message);

        public Task<IReadOnlyList<byte[]>?> RequestHeadsAsync(CancellationToken cancellationToken) => network.RequestHeadsAsync(cancellationToken);

        public void Stored(IReadOnlyCollection<BlockId> blocks) => network.Stored(blocks);

        public Task<ReadOnlyMemory<byte>> FetchAsync(Cid block, PeerId? announcedBy, CancellationToken cancellationToken)
        {
            Interlocked.Increment(ref _fetches);
            return network.FetchAsync(block, announcedBy, cancellationToken);
        }

        public IAncestorReader? ReadAncestors(IReadOnlyCollection<BlockId> blocks, PeerId? announcedBy)
        {
            if (network.ReadAncestors(blocks, announcedBy) is not { } reader)
                return null;
            Interlocked.Increment(ref _streams);
            return new Reader(this, reader);
        }

        private sealed class Reader(CountingCrdtNetwork asked, IAncestorReader inner) : IAncestorReader
        {
            public PeerId Peer => inner.Peer;

            public async ValueTask<ReadOnlyMemory<byte>?> NextAsync(CancellationToken cancellationToken)
            {
                var coming = inner.NextAsync(cancellationToken);
                if (!coming.IsCompleted)
                    Volatile.Write(ref asked._waitsFor, asked._told + 1);
                var block = await coming;
                if (block is not null)
                    Interlocked.Increment(ref asked._told);
                return block;
            }

            public void MarkFailed() => inner.MarkFailed();

            public ValueTask DisposeAsync() => inner.DisposeAsync();
        }
    }
}
