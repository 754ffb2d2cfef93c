using Cluster.Consensus.Metrics;
using Cluster.Consensus.Peering;
using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Cluster.Pinset;
using Cluster.Pinset.Takeover;
using Cluster.Storage;

namespace Cluster.Consensus.CrdtReplication;

/// <summary>The set-up of a peer in CRDT mode.</summary>
internal sealed class CrdtMode : IConsensusMode
{
    /// <exception cref="StartupException">The data cannot be taken over or opened.</exception>
    internal CrdtMode(ServiceBuilder service, ClusterNetwork network, PeeringOptions peering, MetricCache metrics)
    {
        var configuration = service.Configuration;
        if (configuration.Datastore.Length == 0)
            throw new StartupException("creating datastore", "unknown datastore");
        var folder = DatabaseFolder.Get(service.Context.Folder, configuration, PinStore.FolderName);
        var state = PinStore.Open(
            OpenDatabase(folder, configuration, service.Context.Options, service.Logger("cluster")),
            new PinStoreOptions { HistoryTtl = service.Configuration.Replicas.HistoryTtl }
                .WithHistoryLimit(configuration.Crdt.MaxHistoryBytes));
        var logger = service.Logger("crdt");
        CrdtLog.Started(logger, configuration.Crdt);
        var options = CrdtOptions.From(configuration.Crdt) with { IsFollower = configuration.Cluster.FollowerMode };
        var consensus = new CrdtConsensus(network.Host.Id, state, options, metrics, TimeProvider.System, Random.Shared, logger)
        {
            Workers = network.Workers,
        };
        consensus.Start(new CrdtNetwork(network, consensus, peering.ClusterName, OperationKinds.Current, service.Context.Loggers));
        consensus.StartHistory(network.Host);
        Consensus = consensus;
    }

    public IConsensus Consensus { get; }

    public void AddHostedServices(IServiceCollection services) => services.AddHostedService(
        provider => new HistoryHostedService((CrdtConsensus)Consensus, provider.GetRequiredService<AlertList>(), TimeProvider.System));

    /// <summary>Opens the database of a peer in CRDT mode, after taking over the pinset of v1.1.6 if there is one.</summary>
    private static Database OpenDatabase(string folder, ClusterConfiguration configuration, ServiceOptions options, ILogger logger)
    {
        try
        {
            var takeover = new TakeoverOptions
            {
                StartEmpty = options.Variable(ServiceOptions.StartEmptyVariable) == "1",

                // A follower cannot change the pinset: it always fetches it.
                JoinsCluster = configuration.Cluster.FollowerMode || options.Variable(ServiceOptions.BootstrapVariable) is { Length: > 0 },
            };
            if (StateTakeover.Run(folder, configuration, takeover, CancellationToken.None) is { } report)
                ClusterLog.TookOver(logger, report.IsWarning ? LogLevel.Warning : LogLevel.Information, report.Message);
        }
        catch (TakeoverException e)
        {
            throw new StartupException("taking over the data of v1.1.6", e.Message, e);
        }
        catch (StorageException e)
        {
            throw new StartupException("creating datastore", e.Message, e);
        }

        return PinsetDatabase.Open(folder);
    }
}
