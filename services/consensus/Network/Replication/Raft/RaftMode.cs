using Cluster.Consensus.Peering;
using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Cluster.Migration;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Cluster.Storage;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>The set-up of a peer in Raft mode.</summary>
internal sealed class RaftMode : IConsensusMode
{
    private readonly ServiceBuilder _service;
    private readonly Libp2pHost _host;
    private readonly Func<IServiceProvider, RaftHostedService> _createService;

    /// <exception cref="StartupException">The data cannot be taken over or opened.</exception>
    internal RaftMode(ServiceBuilder service, ClusterNetwork network, PeeringOptions peering)
    {
        _service = service;
        _host = network.Host;
        var logger = service.Logger("raft");
        var options = RaftOptions.From(service.Configuration.Raft, peering.Bootstrap.Count > 0);
        var state = PinStore.Open(
            PinsetDatabase.Open(PrepareRaft(options, peering, logger)),
            new PinStoreOptions { HistoryTtl = service.Configuration.Replicas.HistoryTtl });
        var consensus = new RaftConsensus(_host, state, options, TimeProvider.System, logger, service.Context.Loggers)
        {
            Workers = network.Workers,
        };
        _createService = p => new RaftHostedService(_host.Id, consensus, service.Context, p.GetRequiredService<IHostApplicationLifetime>());
        Consensus = consensus;
    }

    public IConsensus Consensus { get; }

    public void AddHostedServices(IServiceCollection services)
    {
        var context = _service.Context;
        services.AddHostedService(_createService);
        if (_service.Configuration.RunsRestApi && _service.Configuration.RestApi.PrivateKey.IsEmpty)
        {
            services.AddHostedService(_ => new RestApiProtocol(
                _host, new Contracts.V1.Gateway.GatewayClient(context.Channels.For(ServiceName.Gateway)), _service.Logger("restapi")));
        }
    }

    /// <summary>Makes the folder of Raft mode ready; returns that of the database.</summary>
    private static string PrepareRaft(RaftOptions raft, PeeringOptions peering, ILogger logger)
    {
        const string doing = "creating raft component";
        if (raft.Folder.IsOfVersion1 && !TryTakeOverRaft(raft, logger))
        {
            throw new StartupException(
                doing,
                $"{raft.Folder.Root} has the data of IPFS Cluster v1.1.6, whose Raft peers cannot be in one cluster with this one. "
                + "To start a new cluster with its pinset, "
                + "run 'ipfs-cluster-service state export -f pins.json' and 'ipfs-cluster-service state import pins.json' on one peer, "
                + "and let the others join it: 'ipfs-cluster-service state cleanup', then '--bootstrap'");
        }

        try
        {
            raft.Folder.Create(raft.BackupsRotate);
            RaftFileCheck.CheckFolder(raft.Folder, logger);

            // Data of another cluster than the one to join is of no use there.
            // A member keeps its data: the others count on what it acknowledged.
            if (raft.Joins
                && RaftNode.ReadMembersAsync(raft.Folder, CancellationToken.None).GetAwaiter().GetResult() is var members
                && members.Count > 0
                && peering.Bootstrap.All(address => address.PeerId is { } peer && !members.Contains(peer))
                && raft.Folder.PutAside(raft.BackupsRotate) is { } backup)
            {
                RaftLogMessages.PutAside(logger, raft.Folder.Root, backup);
            }

            raft.Folder.Create(raft.BackupsRotate);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StartupException(doing, e.Message, e);
        }

        return raft.Folder.State;
    }

    /// <summary>
    /// Takes over the pinset of a v1.1.6 peer that was alone in its cluster. Of several members each would start a cluster of its own.
    /// A peer that joins a cluster gets the pinset from there; as in v1.1.6, its data is put aside.
    /// </summary>
    private static bool TryTakeOverRaft(RaftOptions raft, ILogger logger)
    {
        const string doing = "taking over the data of v1.1.6";
        try
        {
            if (raft.Joins)
            {
                if (raft.Folder.PutAside(raft.BackupsRotate) is { } backup)
                    RaftLogMessages.PutAside(logger, raft.Folder.Root, backup);
                return true;
            }

            var old = RaftData.Read(raft.Folder.Root);
            if (old.Members > 1 || raft.InitPeerset.Count > 0)
                return false;
            var place = OfflineRaftState.TakeOverAsync(raft.Folder, old, raft.BackupsRotate).GetAwaiter().GetResult();
            ClusterLog.TookOver(
                logger,
                LogLevel.Information,
                $"took over {old.Pins.Count} pins of v1.1.6 from {raft.Folder.Root}, whose old data is now in {place}");
            return true;
        }
        catch (Exception e) when (e is UnreadableDataException or StorageException or IOException or UnauthorizedAccessException)
        {
            throw new StartupException(doing, e.Message, e);
        }
    }
}
