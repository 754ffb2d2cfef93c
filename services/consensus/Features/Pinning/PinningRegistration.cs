using Cluster.Consensus.Clients;
using Cluster.Consensus.Jobs;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.PinningService;
using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Cluster.Model.PinningService;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Pinning;

/// <summary>Adds the writes of pins, the requests of the Pinning Service API, and expiry.</summary>
internal static class PinningRegistration
{
    public static void AddPinning(this IServiceCollection services)
    {
        AddWrites(services);
        AddRequests(services);
        AddExpiry(services);
    }

    private static void AddWrites(IServiceCollection services)
    {
        services.AddSingleton<IPinAllocator>(static provider =>
        {
            var consensus = provider.GetRequiredService<IConsensus>();
            var time = provider.GetRequiredService<TimeProvider>();
            return new MetricAllocator(
                provider.GetRequiredService<MetricCache>(),
                consensus,
                provider.GetRequiredService<ClusterOptions>(),
                time,
                provider.GetRequiredService<Random>(),
                provider.GetRequiredService<ILogger>())
            {
                IsClosed = peer => consensus.State.Jobs.IsClosed(peer, time),
                HasFailedSample = provider.GetRequiredService<Copies.SampleMisses>().IsFailing,
            };
        });
        services.AddSingleton<HolderKeeper>();
        services.AddSingleton<PinPlanner>();
        services.AddSingleton<SecondCopyPlanner>();
        services.AddSingleton<ShardPlanner>();
        services.AddSingleton<ShardListRepairer>();
        services.AddSingleton<LeftoverShardRemover>();
        services.AddWorker<ShardRepairWorker>();
        services.AddSingleton<UnpinPlanner>();
        services.AddSingleton<IUploadPlacement, UploadPlacement>();
        services.AddSingleton<PinOperations>();
        services.AddSingleton<LocalPinReads>();
        services.AddSingleton<AllocationReader>();
        services.AddSingleton<PinEditor>();
        services.AddSingleton<RemovalGate>();
        services.AddSingleton<Replication.BackgroundCommit>(static provider => provider.GetRequiredService<RemovalGate>().CommitAsync);
        services.AddSingleton<Reallocator>();
        services.AddSingleton(CreateLoweringPlanner);
        services.AddServiceClient(ServiceName.Tracker, static channel => new V1.SizeService.SizeServiceClient(channel));
        services.AddWorker<MeanSizeWorker>();
    }

    private static LoweringPlanner CreateLoweringPlanner(IServiceProvider provider)
    {
        var local = provider.GetRequiredService<PeerId>();
        var misses = provider.GetRequiredService<Copies.SampleMisses>();
        var tracker = provider.GetRequiredService<IPinTracker>();
        var peers = provider.GetRequiredService<IRemotePeers>();
        var consensus = provider.GetRequiredService<IConsensus>();
        var time = provider.GetRequiredService<TimeProvider>();
        var allocator = provider.GetRequiredService<IPinAllocator>();
        var logger = provider.GetRequiredService<ILogger>();
        var trust = new TrustPolicy(consensus, provider.GetRequiredService<ClusterOptions>());
        return new(allocator, peer => peer == local ? tracker : peers.TrackerOf(peer), time, logger)
        {
            GetEvidence = peer => new(CopyState.Good)
            {
                IsUntrusted = !trust.CountsCopiesOf(peer) || misses.IsFailing(peer) || misses.IsSuspect(peer),
                IsLeaving = !consensus.IsMember(peer) || consensus.State.Jobs.IsClosed(peer, time),
            },
        };
    }

    private static void AddRequests(IServiceCollection services)
    {
        services.AddSingleton<PinningRequestIds>();
        services.AddSingleton<PinningRequestOperations>();
        services.AddSingleton<ContentHolders>();
        services.AddSingleton<UnfinishedContents>();
        services.AddWorker<ListIndexWorker>();
        services.AddSingleton<PinningRequestList>();
        services.AddSingleton<DelegateSelector>();
        services.AddSingleton<ReviewPlanner>();
        services.AddWorker<PinReviewWorker>();
        services.AddGrpcService<PinningApiService>();
    }

    private static void AddExpiry(IServiceCollection services)
    {
        services.AddSingleton<ClosestPeerSelector>();
        services.AddSingleton<IJobHandler, PinExpirer>();
        services.AddSingleton<MajorityClock>();
        services.AddSingleton<IExpiryClock>(static provider => provider.GetRequiredService<MajorityClock>());
        services.AddPeerHandler(MajorityClock.Method, static provider => provider.GetRequiredService<MajorityClock>().HandleAsync);
        services.AddGrpcService<RoundApiService>();
        services.AddSingleton<TrustedRecordsHandler>();
        services.AddPeerHandler(
            Copies.TrustedRecords.Method, static provider => provider.GetRequiredService<TrustedRecordsHandler>().HandleAsync);
        services.AddSingleton<ExpiryDiagnosis>();
        services.AddSingleton<Metrics.PeerMemory>();
        services.AddSingleton<PinsetCatchUp>();
        services.AddWorker<KnownMembersWorker>();
        services.AddWorker<ClockJumpWorker>();
        services.AddWorker<RequestExpirer>();
        services.AddWorker<StateSyncWorker>();
    }
}
