using Cluster.Consensus.Backup;
using Cluster.Consensus.Commits;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Deltas;
using Cluster.Consensus.Events;
using Cluster.Consensus.Figures;
using Cluster.Consensus.Folders;
using Cluster.Consensus.Handover;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Links;
using Cluster.Consensus.Names;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Peerset;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Pins;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Reach;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Routing;
using Cluster.Consensus.Search;
using Cluster.Consensus.Serving;
using Cluster.Consensus.Sites;
using Cluster.Consensus.Space;
using Cluster.Consensus.Status;
using Cluster.Consensus.Undo;
using Cluster.Consensus.Users;
using Cluster.Hosting.Clocks;
using Cluster.Hosting.Workers;
using Libp2p;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Cluster.Consensus;

/// <summary>Adds all features to a container.</summary>
public static class FeatureRegistration
{
    /// <summary>Adds the features with their workers, peer handlers and gRPC services.</summary>
    /// <remarks>
    /// The container must also provide <see cref="IConsensus"/>, <see cref="Metrics.MetricCache"/>, <see cref="IPeerTransport"/>,
    /// <see cref="INetworkView"/>, <see cref="IClosureWatcher"/>, <see cref="Clients.IRemotePeers"/>, <see cref="Clients.IPinTracker"/>,
    /// <see cref="Clients.IIpfsConnector"/>, the channels to the other services, <see cref="TimeProvider"/>, <see cref="Random"/>,
    /// <see cref="ILogger"/>, <see cref="ILoggerFactory"/> and <see cref="IHostApplicationLifetime"/>.
    /// </remarks>
    public static void AddFeatures(this IServiceCollection services, Identity identity, ClusterOptions options)
    {
        // A constructor parameter of the type PeerId receives the local peer.
        services.Add(new ServiceDescriptor(typeof(PeerId), identity.Id));
        services.AddSingleton(options);
        services.AddSingleton(static provider => provider.GetRequiredService<IConsensus>().State);
        services.TryAddSingleton(static provider =>
            new WorkerRunner(Failures.IsExpected, provider.GetRequiredService<TimeProvider>(), provider.GetRequiredService<ILogger>()));
        services.TryAddSingleton(static provider => new ClockGuard(provider.GetRequiredService<TimeProvider>()));
        services.AddSingleton<PeerNotices>();
        services.AddSingleton<Readiness>();
        services.AddSingleton<KnownMembers>();
        services.AddSingleton<ApiSteps>();
        services.AddPeerCalls();
        services.AddJobs();

        services.AddStatus();
        services.AddCopies(options);
        services.AddPinning();
        services.AddPlacement();
        services.AddPeerset(options);
        services.AddSearch();
        services.AddPins();
        services.AddFigures();
        services.AddUndo();
        services.AddSpace(options);
        services.AddEvents(identity);
        services.AddUsers(options);
        services.AddServing();
        services.AddSites(options);
        services.AddNames(options);
        services.AddContentRouting();
        services.AddBackup();
        services.AddReach();
        services.AddDeltas(options);
        services.AddFolders(options);
        services.AddCommits();
        services.AddLinks(identity, options);
        services.AddHandover();
    }
}
