using Cluster.Consensus;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.RaftReplication;
using Cluster.Pinset;
using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// The Raft part of one life of a peer. The consensus, its log, its snapshots and its protocols are those of the product, on a real libp2p
/// host. This class does what the process and the operator do around them: it connects, joins, and starts again after a stop.
/// </summary>
internal sealed class SimRaftPeer : IDisposable
{
    /// <summary>Longer than the default, because each heartbeat costs the run time.</summary>
    private static readonly TimeSpan HeartbeatTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private readonly PeerProcess _process;
    private readonly Machine _machine;
    private readonly SimCluster _cluster;
    private readonly Libp2pHost _host;
    private SimRaftEngine _engine = null!;

    public SimRaftPeer(PeerProcess process, PinStore pinset, SimLogger logger, Func<TimeSpan> getWriteDelay)
    {
        _process = process;
        _machine = process.Machine;
        _cluster = _machine.Cluster;
        _host = new Libp2pHost(new HostOptions
        {
            Key = _machine.Identity.Key,
            Listen = [_cluster.Raft!.GetAddress(_machine)],
            Transports = [_cluster.Raft.GetTransport(_machine)],
            Security = SecurityProtocols.Noise,
            Time = process.Clock,
            Random = _cluster.Random,
        });

        // With a short log, a peer that was away gets the whole pinset.
        var keptEntries = _cluster.Settings.Crdt.MaxHistoryBytes > 0 ? 4 : 10_000;
        var options = new RaftOptions
        {
            Folder = _machine.RaftFolder,
            InitPeerset = _machine.JoinsRaft ? [] : [.. _cluster.TrustedPeers.Take(_cluster.Settings.Peers)],
            Joins = _machine.JoinsRaft,
            HeartbeatTimeout = HeartbeatTimeout,
            ElectionTimeout = HeartbeatTimeout,
            TrailingLogs = keptEntries,
            SnapshotThreshold = keptEntries,
            CreateEngine = dependencies => _engine = new SimRaftEngine(process, dependencies),
            ScheduleLogWork = work => process.Clock.CreateTimer(
                _ => process.Watch(WriteAsync(work)), null, getWriteDelay(), Timeout.InfiniteTimeSpan),
        };
        Consensus = new RaftConsensus(_host, pinset, options, process.Clock, logger, logger);
        process.Killed.Register(Dispose);
    }

    public RaftConsensus Consensus { get; }

    public long LastIndex => _engine.LastIndex;

    private CancellationToken Killed => _process.Killed;

    public async Task RunAsync()
    {
        await _host.StartAsync(Killed);
        await Consensus.StartAsync(Killed);
        if (_machine.JoinsRaft)
            _process.Watch(JoinAsync());
        var wasMember = false;
        while (!Consensus.IsRemoved && (!wasMember || Consensus.IsMember(_machine.Id)))
        {
            wasMember |= _process.Get<Readiness>().IsReady;
            if (Consensus.Failed.IsCompleted)
                _cluster.Fail($"the log of {_machine} has failed");
            foreach (var other in _cluster.Machines.Where(other => other != _machine))
                Connect(other);
            await Task.Delay(CheckInterval, _process.Clock, Killed);
        }

        _cluster.Note("removed members", $"{_machine} has been removed, puts its pinset aside and joins again");
        Restart(() => _machine.ReplaceRaftFolder(null));
    }

    /// <summary>Waits until the peer may serve. One that gives up stops, and its operator starts it again.</summary>
    public async Task ReadyAsync()
    {
        try
        {
            await Consensus.ReadyAsync(Killed);
        }
        catch (ClusterException error)
        {
            _cluster.Trace($"{_machine} stops: {error.Message}");
            if (!Consensus.IsRemoved)
                Restart(static () => { });
            await Task.Delay(Timeout.InfiniteTimeSpan, _process.Clock, Killed);
        }
    }

    public void Dispose() => _ = _host.DisposeAsync().AsTask();

    private void Restart(Action prepare)
    {
        _cluster.Oracle.OnDisturbed([_machine]);
        _machine.KillPeer();
        prepare();
        var folder = _machine.RaftFolder.Root;
        _cluster.Scheduler.Schedule(_cluster.Random.Seconds(0.5, 3), () =>
        {
            var isWaiting = _machine is { Process: null, IsClaimed: false } && _machine.RaftFolder.Root == folder;
            if (isWaiting && _cluster.Machines.Contains(_machine))
                _machine.StartPeer();
        });
    }

    private async Task WriteAsync(Func<Task> work)
    {
        await work();
        _process.OnWritten();
    }

    private void Connect(Machine other)
    {
        var address = _cluster.Raft!.GetAddress(other).WithPeer(other.Id);
        _host.Peerstore.AddAddress(address, AddressTtl.Permanent);
        if (!_host.IsConnected(other.Id) && _cluster.Network.FindNeighbor(_process, other.Id) is not null)
            _process.Watch(DialAsync());

        async Task DialAsync()
        {
            try
            {
                await _host.DialAsync(address, Killed);
            }
            catch (IOException error)
            {
                _cluster.Trace($"    {_machine} cannot dial {other}: {error.Message}");
            }
        }
    }

    /// <summary>Asks members to add this peer until one has done so, as <c>--bootstrap</c> does.</summary>
    private async Task JoinAsync()
    {
        var links = new SimPeerLinks(_process);
        while (true)
        {
            await Task.Delay(_cluster.Random.Seconds(0.5, 2), _process.Clock, Killed);
            if (_cluster.Random.PickOrNull(_cluster.Network.GetNeighbors(_process), other => other.Machine.IsRaftVoter) is not { } member)
                continue;
            try
            {
                await links.CallAsync(member.Machine.Id, AddAsync, Killed);
                return;
            }
            catch (ClusterException error)
            {
                _cluster.Trace($"    {_machine} cannot join through {member.Machine}: {error.Message}");
            }
        }

        async Task AddAsync(PeerProcess server)
        {
            await server.Consensus.AddPeerAsync(_machine.Id, Killed);
            await server.Get<PeerRemover>().CancelRepinningAsync(_machine.Id, Killed);
        }
    }
}
