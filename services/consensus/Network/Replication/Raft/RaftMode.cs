using Cluster.Consensus.Peering;
using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>The set-up of a peer in Raft mode.</summary>
internal sealed class RaftMode : IConsensusMode
{
    private readonly ServiceBuilder _service;
    private readonly Libp2pHost _host;
    private readonly Func<IServiceProvider, RaftHostedService> _createService;
    private readonly Func<IServiceProvider, FormerDataWorker> _createFormerData;

    /// <exception cref="StartupException">The data cannot be taken over or opened.</exception>
    internal RaftMode(ServiceBuilder service, ClusterNetwork network, PeeringOptions peering)
    {
        _service = service;
        _host = network.Host;
        var logger = service.Logger("raft");
        var options = RaftOptions.From(service.Configuration.Raft, peering.Bootstrap.Count > 0);
        var storeOptions = new PinStoreOptions { HistoryTtl = service.Configuration.Replicas.HistoryTtl };
        var state = new RaftStart(options, storeOptions, logger)
            .OpenAsync(peering.Bootstrap, _host.Options, CancellationToken.None).GetAwaiter().GetResult();
        var consensus = new RaftConsensus(_host, state, options, TimeProvider.System, logger, service.Context.Loggers)
        {
            Workers = network.Workers,
        };
        _createService = p => new RaftHostedService(_host.Id, consensus, service.Context, p.GetRequiredService<IHostApplicationLifetime>());
        _createFormerData = p => new FormerDataWorker(consensus, p.GetRequiredService<BackgroundCommit>(), state, options, logger);
        Consensus = consensus;
    }

    public IConsensus Consensus { get; }

    public void AddHostedServices(IServiceCollection services)
    {
        var context = _service.Context;
        services.AddHostedService(_createService);
        services.AddWorker(_createFormerData);
        if (_service.Configuration.RunsRestApi && _service.Configuration.RestApi.PrivateKey.IsEmpty)
        {
            services.AddHostedService(_ => new RestApiProtocol(
                _host, new Contracts.V1.Gateway.GatewayClient(context.Channels.For(ServiceName.Gateway)), _service.Logger("restapi")));
        }
    }
}
