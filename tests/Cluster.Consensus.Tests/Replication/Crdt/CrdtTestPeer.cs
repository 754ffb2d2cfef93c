using Cluster.Consensus.CrdtReplication;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Peering;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Peering;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.Tests.CrdtStore;
using Cluster.Pinset.Transfer;
using Cluster.Storage;
using Crdt;
using Libp2p;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Consensus.Tests.CrdtReplication;

/// <summary>
/// One peer's replicated set on a real database. It reaches other peers either through an <see cref="InMemoryCrdtNetwork"/> or, if it
/// comes from <see cref="OnLoopback"/>, through libp2p.
/// </summary>
internal sealed class CrdtTestPeer : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(120);

    private readonly string _root;
    private readonly InMemoryCrdtNetwork? _memory;
    private readonly LoopbackLink? _loopback;
    private readonly CrdtOptions _settings;
    private readonly ILogger _logger;
    private int _lives;

    public CrdtTestPeer(
        int number, InMemoryCrdtNetwork network, CrdtOptions? settings = null, ILogger? logger = null, bool join = true, string? disk = null)
    {
        _root = disk is null ? Directory.CreateTempSubdirectory("crdt-peer-test-").FullName : Path.Combine(disk, "peer");
        Id = TestPeer.Id(number);
        _memory = network;
        _settings = settings ?? new CrdtOptions();
        _logger = logger ?? NullLogger.Instance;
        Start(Path.Combine(_root, "0"), join);
    }

    private CrdtTestPeer(int pins, TimeProvider clock, CrdtOptions settings)
    {
        var log = new CapturingLoggerFactory();
        var peering = PeeringTestPeer.SettingsFor(PeeringTestPeer.Hidden);
        _root = Directory.CreateTempSubdirectory("crdt-peer-test-").FullName;
        Id = peering.Key.PeerId;
        _settings = settings;
        _logger = log.CreateLogger("crdt");
        Open(Path.Combine(_root, "0"), pins);
        var network = new ClusterNetwork(peering, clock, log);
        var protocols = new CrdtNetwork(network, Consensus, peering.ClusterName, OperationKinds.Current, log);
        _loopback = new LoopbackLink(network, protocols, new CountingCrdtNetwork(protocols), log);
    }

    public PeerId Id { get; }

    public Database Database { get; private set; } = null!;

    public PinStore State { get; private set; } = null!;

    public CrdtConsensus Consensus { get; private set; } = null!;

    public MetricCache Metrics { get; private set; } = null!;

    public CrdtStoreReader Set => new(State);

    public IReadOnlyDictionary<BlockId, ulong> Heads => MerkleCrdt.Open(Set).Heads;

    public int Missing => MerkleCrdt.Open(Set).Missing.Count;

    public ClusterNetwork Network => Loopback.Network;

    public CrdtNetwork Protocols => Loopback.Protocols;

    /// <summary>Counts of requests to other peers.</summary>
    public CountingCrdtNetwork Asked => Loopback.Asked;

    public CapturingLoggerFactory Log => Loopback.Log;

    private InMemoryCrdtNetwork Memory => _memory ?? throw new InvalidOperationException("This needs a peer of an in-memory network.");

    private LoopbackLink Loopback => _loopback ?? throw new InvalidOperationException("This needs a peer from OnLoopback.");

    /// <summary>Creates a peer that listens on a loopback port after <see cref="StartAsync"/>. Only the test connects it.</summary>
    /// <param name="pins">Number of initial pins, one per node.</param>
    /// <param name="clock">Clock of the network; the system's by default.</param>
    /// <param name="settings">Options; all peers are trusted by default.</param>
    public static CrdtTestPeer OnLoopback(int pins = 0, TimeProvider? clock = null, CrdtOptions? settings = null) =>
        new(pins, clock ?? TimeProvider.System, settings ?? new CrdtOptions());

    public async Task<CrdtTestPeer> StartAsync()
    {
        Consensus.Start(Asked);
        Consensus.StartHistory(Network.Host);
        await Network.StartAsync(CancellationToken.None);
        return this;
    }

    public Task<PeerConnection> DialAsync(CrdtTestPeer other) =>
        Network.Host.DialAsync(other.Network.Host.ListenAddresses[0].WithPeer(other.Id));

    public static Pin Pin(int number, string name = "") =>
        Model.Pin.WithOptions(TestPeer.Cid(number), new PinOptions { Name = name, Replication = ReplicationFactors.AllPeers });

    public Task PinAsync(int number, string name = "") =>
        Consensus.CommitAsync([StateOperation.Put(Pin(number, name))], CancellationToken.None).AsTask();

    public Task UnpinAsync(int number) => Consensus.CommitAsync([StateOperation.Remove(TestPeer.Cid(number))], CancellationToken.None).AsTask();

    /// <summary>The pinset as an export.</summary>
    public string Export() => Export(State);

    public static string Export(PinStore state)
    {
        using var output = new MemoryStream();
        StateExport.RunAsync(state, output, CancellationToken.None).GetAwaiter().GetResult();
        return System.Text.Encoding.UTF8.GetString(output.ToArray());
    }

    /// <summary>The pinset that follows from the set's entries alone.</summary>
    public string ExportOfTheSet()
    {
        var buffer = new System.Buffers.ArrayBufferWriter<byte>();
        var pins = MerkleCrdt.All(Set)
            .Select(entry => CrdtPinEntry.TryRead(entry.Key, entry.Value, out _, out var pin, out _) ? pin : null)
            .OfType<Pin>().OrderBy(pin => pin.Cid);
        foreach (var pin in pins)
        {
            ApiJsonWriter.Write(buffer, pin);
            System.Buffers.BuffersExtensions.Write(buffer, "\n"u8);
        }

        return System.Text.Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    /// <summary>The writes from which the pinset computes its pins.</summary>
    public string ExportOfStoredWrites()
    {
        if (State.Requests.Totals.Requests == 0 && !Export().Contains("own_claim", StringComparison.Ordinal))
            return Export();
        var buffer = new System.Buffers.ArrayBufferWriter<byte>();
        using var snapshot = State.CreateSnapshot();
        var cids = MerkleCrdt.All(Set).Select(entry => CrdtPinEntry.TryRead(entry.Key, entry.Value, out _, out var pin, out _) ? pin : null)
            .OfType<Pin>().OrderBy(pin => pin.Cid);
        foreach (var pin in cids)
        {
            ApiJsonWriter.Write(buffer, snapshot.Find(pin.Cid) is { } shown ? Pinset.Claims.ClaimRule.GetStored(shown) : pin);
            System.Buffers.BuffersExtensions.Write(buffer, "\n"u8);
        }

        return System.Text.Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    /// <summary>
    /// Returns whether the peer has exactly these heads and all their ancestors. The heads must be read first, because a peer misses
    /// nothing before it hears of them, and has them before their ancestors arrive.
    /// </summary>
    public bool HasMerged(IEnumerable<BlockId> heads) => Heads.Keys.SequenceEqual(heads.Order()) && Missing == 0;

    /// <summary>Returns whether the peer has merged these heads, and has no correction of a conflict left to write.</summary>
    private bool IsAtRest(BlockId[] heads) => HasMerged(heads) && !Set.Scan(new[] { AutomaticWrites.ConflictPrefix })
        .Any(row => new AutomaticWrites(Set).IsInConflict(System.Text.Encoding.UTF8.GetString(row.Key.AsSpan(1)))) && HasMerged(heads);

    /// <summary>Waits for a condition, and then until the changes so far are published.</summary>
    public async Task UntilAsync(Func<bool> holds)
    {
        await Eventually.HoldsAsync(holds);
        await PublishedAsync();
    }

    /// <summary>Waits until all stored changes are published, which happens slightly after the write.</summary>
    public async Task PublishedAsync()
    {
        using var patience = new CancellationTokenSource(Patience);
        ulong written;
        using (var snapshot = State.CreateSnapshot())
            written = snapshot.Totals.Sequence;
        while (State.Totals.Sequence is var told && told < written)
            await State.WaitForChangeAsync(told, patience.Token);
    }

    /// <summary>Waits until all are at rest on the same heads, then compares their pinsets byte for byte.</summary>
    public static async Task ConvergeAsync(params CrdtTestPeer[] peers)
    {
        // All are compared with the same heads, because one may receive a newer head, without its ancestors, while another is checked.
        await peers[0].UntilAsync(() => peers[0].Heads.Keys.ToArray() is var heads && peers.All(peer => peer.IsAtRest(heads)));
        foreach (var peer in peers)
        {
            await peer.PublishedAsync();
            Assert.Equal(peers[0].Export(), peer.Export());
            Assert.Equal(peer.ExportOfTheSet(), peer.ExportOfStoredWrites());
        }
    }

    /// <summary>Waits until this peer has all that another has, then compares their pinsets byte for byte.</summary>
    public async Task CatchUpAsync(CrdtTestPeer other)
    {
        await Eventually.HoldsAsync(() => MerkleCrdt.Open(Set) is { Missing.Count: 0 } core && core.Heads.SequenceEqual(other.Heads));
        Assert.Equal(other.Export(), Export());
    }

    /// <summary>Stops and starts on the same folder.</summary>
    public async Task RestartAsync()
    {
        var path = Database.Path;
        await StopAsync();
        Start(path, join: true);
    }

    /// <summary>
    /// Continues with a copy of the folder at this moment, with <paramref name="logBytes"/> of the newest log removed. The peer is then disconnected, because
    /// announcements of others would change its state: see <see cref="Join"/>.
    /// </summary>
    public async Task CrashAsync(Func<long, long>? logBytes = null)
    {
        var copy = Path.Combine(_root, $"{++_lives}");
        Copy(copy, logBytes);
        await StopAsync();
        Start(copy, join: false);
    }

    /// <summary>Connects to the others again.</summary>
    public void Join() => Memory.Join(Id, Consensus);

    /// <summary>Bytes of the newest log.</summary>
    public long LogBytes() => new FileInfo(NewestLog(Database.Path)).Length;

    public async Task StopAsync()
    {
        _memory?.Leave(Id);
        await Consensus.DisposeAsync();
        if (_loopback is not null)
            await _loopback.Network.DisposeAsync();
        Database.Dispose();
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_root, recursive: true);
    }

    private static string NewestLog(string folder) => Directory.EnumerateFiles(folder, "*.log").Order(StringComparer.Ordinal).Last();

    private void Copy(string to, Func<long, long>? logBytes)
    {
        DatabaseCopy.Take(Database.Path, to);
        if (logBytes is null)
            return;

        // A crash tears a write before it is marked as synced.
        File.Delete(Path.Combine(to, "SYNCED"));
        using var log = File.OpenWrite(NewestLog(to));
        log.SetLength(Math.Min(log.Length, logBytes(log.Length)));
    }

    private void Open(string path, int pins = 0)
    {
        Database = Database.Open(path, new DatabaseOptions { Format = PinStore.Format });
        State = PinStore.Open(Database);
        if (pins > 0)
            LinearHistory.Write(State, 0, pins);
        Metrics = new MetricCache(TimeProvider.System);
        Consensus = new CrdtConsensus(Id, State, _settings, Metrics, TimeProvider.System, new Random(1), _logger);
    }

    private void Start(string path, bool join)
    {
        Open(path);
        Consensus.Start(Memory.Of(Id));
        if (join)
            Join();
    }

    private sealed record LoopbackLink(
        ClusterNetwork Network, CrdtNetwork Protocols, CountingCrdtNetwork Asked, CapturingLoggerFactory Log);
}
