using Cluster.Consensus.RaftReplication;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Tests.Peering;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Storage;
using Libp2p;
using Libp2p.Simulation;

namespace Cluster.Consensus.Tests.RaftReplication;

/// <summary>A peer in Raft mode on a real host and a real folder; it can be stopped and started again.</summary>
internal sealed class RaftTestPeer : IAsyncDisposable
{
    private readonly PrivateKey _key = PrivateKey.GenerateEd25519();
    private readonly string _folder = Directory.CreateTempSubdirectory("raft-test-").FullName;
    private Database? _database;
    private Libp2pHost? _host;
    private RaftConsensus? _consensus;

    public PeerId Id => _key.PeerId;

    public RaftDataFolder Data => new(Path.Combine(_folder, "raft"));

    public RaftConsensus Consensus => _consensus!;

    public Libp2pHost Host => _host!;

    /// <summary>Changes the options of the next start.</summary>
    public Func<RaftOptions, RaftOptions> Configure { get; set; } = static options => options;

    /// <summary>The access to a simulated network, in place of TCP.</summary>
    public InMemoryTransport? Transport { get; init; }

    /// <summary>Log of the Raft library.</summary>
    public CapturingLoggerFactory LibraryLog { get; } = new();

    public CapturingLoggerFactory Log { get; } = new();

    public RaftIdentity Identity => RaftIdentityRows.Read(Consensus.State);

    public bool Runs => _consensus is not null;

    /// <summary>Tells this peer the addresses of another one.</summary>
    public void Introduce(RaftTestPeer other)
    {
        foreach (var address in other.Host.ListenAddresses)
            Host.Peerstore.AddAddress(address.WithPeer(other.Id), AddressTtl.Permanent);
    }

    /// <summary>Makes host and consensus, which does not take part yet.</summary>
    public async Task ListenAsync()
    {
        var options = Configure(new RaftOptions { Folder = Data, WaitForLeader = TimeSpan.FromMinutes(1) });
        options.Folder.Create(options.BackupsRotate);
        _database = Database.Open(options.Folder.State, new DatabaseOptions { Format = PinStore.Format });
        var tcp = new HostOptions { Key = _key, Listen = [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")] };
        _host = new Libp2pHost(Transport is null ? tcp : tcp with { Listen = [Multiaddr.Parse("/memory/0")], Transports = [Transport] });
        await _host.StartAsync();
        _consensus = new RaftConsensus(_host, PinStore.Open(_database), options, TimeProvider.System, Log.CreateLogger("raft"), LibraryLog);
    }

    public async Task StopAsync()
    {
        if (_consensus is null)
            return;
        await _consensus.DisposeAsync();
        await _host!.DisposeAsync();
        _database!.Dispose();
        (_consensus, _host, _database) = (null, null, null);
    }

    public ValueTask<ulong> PinAsync(int number) =>
        Consensus.CommitAsync([StateOperation.Put(TestPeer.Request(number))], CancellationToken.None);

    public ValueTask<ulong> UnpinAsync(int number) => Consensus.CommitAsync([StateOperation.Remove(TestPeer.Cid(number))], CancellationToken.None);

    /// <summary>Waits until this peer is ready without a leader, and returns its warning.</summary>
    public async Task<string> StartsWithoutLeaderAsync()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await Consensus.ReadyAsync(limit.Token);
        return await Log.LineWithAsync("serves reads from its own pinset", limit.Token);
    }

    public bool Has(int number) => Consensus.State.Contains(TestPeer.Cid(number));

    /// <summary>Waits until this peer has a number of pins.</summary>
    public async Task HasPinsAsync(ulong count)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        while (Consensus.State.Totals is var totals && totals.Count != count)
            await Consensus.State.WaitForChangeAsync(totals.Sequence, limit.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
