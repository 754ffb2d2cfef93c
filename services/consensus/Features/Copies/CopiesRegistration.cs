using Cluster.Consensus.Allocation;
using Cluster.Consensus.Census;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Grpc.Core.Interceptors;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Copies;

/// <summary>Adds the census, copy before release, and scrubbing.</summary>
internal static class CopiesRegistration
{
    public static void AddCopies(this IServiceCollection services, ClusterOptions options)
    {
        AddSampling(services, options);
        AddCensus(services);
        AddBlockReader(services);
        AddRelease(services, options);
        AddScrubbing(services);
    }

    private static void AddSampling(IServiceCollection services, ClusterOptions options)
    {
        services.AddSingleton<MemberPoll>();
        services.AddSingleton<SampleMisses>();
        services.AddSingleton<PassedSamples>();
        services.AddSingleton<FollowerSampler>();
        services.AddSingleton<SampleClient>();
        if (options.FollowerMode)
            return;
        services.AddSingleton<SampleHandler>();
        services.AddPeerHandler(SampleHandler.Method, static provider => provider.GetRequiredService<SampleHandler>().HandleAsync);
        services.AddSingleton<SamplingWorker>();
        services.AddSingleton<IWorker>(static provider =>
        {
            var worker = provider.GetRequiredService<SamplingWorker>();
            provider.GetRequiredService<ClusterScrubApiService>().Started += worker.OnScrubStarted;
            return worker;
        });
        services.AddWorker<SampleRecheckWorker>();
    }

    private static void AddCensus(IServiceCollection services)
    {
        services.AddServiceClient(ServiceName.Tracker, static channel => new V1.CopyReportService.CopyReportServiceClient(channel));
        services.AddSingleton(static provider => new PeerDescriber(
            provider.GetRequiredService<MetricCache>(),
            provider.GetRequiredService<IConsensus>(),
            provider.GetRequiredService<ClusterOptions>(),
            provider.GetRequiredService<TimeProvider>(),
            provider.GetRequiredService<SampleMisses>().IsFailing));
        services.AddSingleton<ProofFollowUp>();
        services.AddWorker<ProofFollowUp>();
        services.AddSingleton<LocalCopyReporter>();
        services.AddSingleton<LegacyCopyReporter>();
        services.AddSingleton<ICopyReportSource, CopyReportClient>();
        services.AddSingleton<ShardedRootCheck>();
        services.AddSingleton<ICopyCensus, CopyCensus>();
        services.AddSingleton<StopCheckFactory>();
        services.AddSingleton<MajorityCheck>();
        services.AddSingleton<CopyReportHandler>();
        services.AddPeerStreamHandler(
            CopyReportHandler.Method, static provider => provider.GetRequiredService<CopyReportHandler>().HandleAsync);
        services.AddSingleton<CopyQueries>();
        services.AddGrpcService<PublisherApiService>();
        services.AddGrpcService<CopyApiService>();
    }

    private static void AddBlockReader(IServiceCollection services)
    {
        services.AddServiceClient(
            ServiceName.Connector,
            static channel => new V1.StoredBlockService.StoredBlockServiceClient(channel.Intercept(new PooledBlocks())));
        services.AddServiceClient(ServiceName.Connector, static channel => new V1.HealingService.HealingServiceClient(channel));
        services.AddServiceClient(ServiceName.Connector, static channel => new Grpc.Health.V1.Health.HealthClient(channel));
        services.AddSingleton<ConnectorLiveness>();
        services.AddSingleton<StoredBlocksHandler>();
        services.AddPeerHandler(
            StoredBlocksHandler.SingleMethod, static provider => provider.GetRequiredService<StoredBlocksHandler>().HandleSingleAsync);
        services.AddPeerStreamHandler(
            StoredBlocksHandler.Method, static provider => provider.GetRequiredService<StoredBlocksHandler>().HandleAsync);
        services.AddPeerHandler(
            StoredBlocksHandler.PathsMethod, static provider => provider.GetRequiredService<StoredBlocksHandler>().HandlePathsAsync);
        services.AddSingleton<BlockSources>();
        services.AddWorker<DamageReporter>();
        services.AddSingleton<ClusterBlockReader>();
        services.AddGrpcService<ClusterBlockApiService>();
    }

    private static void AddRelease(IServiceCollection services, ClusterOptions options)
    {
        services.AddServiceClient(ServiceName.Tracker, static channel => new V1.CopyService.CopyServiceClient(channel));
        services.AddServiceClient(ServiceName.Connector, static channel => new V1.Connector.ConnectorClient(channel));
        services.AddSingleton<ConfirmationClient>();
        services.AddSingleton<ICopyConfirmer>(static provider => provider.GetRequiredService<ConfirmationClient>());
        services.AddSingleton<ConfirmationHandler>();
        services.AddPeerHandler(
            ConfirmationHandler.Method, static provider => provider.GetRequiredService<ConfirmationHandler>().HandleAsync);
        services.AddSingleton<DisplacementHandler>();
        services.AddPeerHandler(
            DisplacementHandler.Method, static provider => provider.GetRequiredService<DisplacementHandler>().HandleAsync);
        services.AddServiceClient(ServiceName.Connector, static channel => new V1.HashingService.HashingServiceClient(channel));
        services.AddSingleton<HashingHandler>();
        services.AddPeerHandler(HashingHandler.Method, static provider => provider.GetRequiredService<HashingHandler>().HandleAsync);
        services.AddSingleton<InboundUploads>();
        services.AddSingleton<OrphanedPins>();
        services.AddSingleton<UnreportedUploads>();
        services.AddSingleton<IUnreportedUploads>(static provider => provider.GetRequiredService<UnreportedUploads>());
        services.AddPeerHandler(UnreportedUploads.Method, static provider => provider.GetRequiredService<UnreportedUploads>().HandleAsync);
        services.AddSingleton<TrustedRecords>();
        services.AddGrpcService<ReleaseApiService>();
        services.AddServiceClient(ServiceName.Tracker, static channel => new V1.SpareService.SpareServiceClient(channel));
        services.AddSingleton<UnlistedContent>();
        services.AddSingleton<SpareReporter>();
        services.AddSingleton<ISpaceWaits>(static provider => provider.GetRequiredService<SpareReporter>());
        services.AddServiceClient(ServiceName.Tracker, static channel => new V1.SpaceService.SpaceServiceClient(channel));
        services.AddSingleton<CollectionPermission>();
        services.AddPeerHandler(CollectionPermission.Method, static parts => parts.GetRequiredService<CollectionPermission>().HandleAsync);
        services.AddSingleton<CoverageSizer>();
        services.AddPeerHandler(SpareReporter.Method, static provider => provider.GetRequiredService<SpareReporter>().HandleAsync);
        services.AddSingleton<IpfsLinkWorker>();
        if (options.ConnectsIpfsDaemons)
            services.AddWorker<IpfsLinkWorker>();
    }

    private static void AddScrubbing(IServiceCollection services)
    {
        services.AddServiceClient(ServiceName.Tracker, static channel => new V1.ScrubService.ScrubServiceClient(channel));
        services.AddSingleton<ScrubHandler>();
        services.AddPeerHandler(ScrubHandler.Method, static provider => provider.GetRequiredService<ScrubHandler>().HandleAsync);
        services.AddGrpcService<ClusterScrubApiService>();
        services.AddGrpcService<HolderApiService>();
        services.AddSingleton<ICopyProver, CopyProver>();
        services.AddSingleton<CopyWaiter>();
    }
}
