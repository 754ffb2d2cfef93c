using System.Diagnostics.Metrics;
using Cluster.Hosting;
using Libp2p;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Takes part in Raft as soon as the host listens. Ends a peer that finds no leader in time and has nothing to serve, and the process when committed entries
/// can no longer be applied: after a restart the log repeats them.
/// </summary>
internal sealed class RaftHostedService : BackgroundService
{
    private readonly RaftConsensus _consensus;
    private readonly ServiceContext _service;
    private readonly IHostApplicationLifetime _lifetime;
    private readonly Meter _meter = new("Cluster.Consensus");

    /// <param name="self">This peer.</param>
    /// <param name="consensus">The component.</param>
    /// <param name="service">The process.</param>
    /// <param name="lifetime">Ends it.</param>
    internal RaftHostedService(PeerId self, RaftConsensus consensus, ServiceContext service, IHostApplicationLifetime lifetime)
    {
        _consensus = consensus;
        _service = service;
        _lifetime = lifetime;
        _meter.CreateObservableGauge("ipfscluster_raft_leader", () => consensus.Leader == self ? 1 : 0, description: "Whether this peer is the Raft leader");
        _meter.CreateObservableGauge("ipfscluster_raft_term", () => consensus.Term, description: "Raft term, which grows with each election");
        _meter.CreateObservableGauge("ipfscluster_raft_applied_index", () => consensus.Applied, description: "Index of the last applied entry of the Raft log");
    }

    /// <inheritdoc/>
    public override async Task StartAsync(CancellationToken cancellationToken)
    {
        await _consensus.StartAsync(cancellationToken);
        await base.StartAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override void Dispose()
    {
        _meter.Dispose();
        base.Dispose();
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            await Task.WhenAny(_consensus.ReadyAsync(stoppingToken), _consensus.Failed).Unwrap();
            await _consensus.Failed.WaitAsync(stoppingToken);
            _service.ExitCode = 1;
            _lifetime.StopApplication();
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The peer stops.
        }
        catch (ClusterException e)
        {
            if (_consensus.IsRemoved)
                RaftLogMessages.NotMember(_service.Logger("cluster"), e.Message);
            else
                RaftLogMessages.NotReady(_service.Logger("cluster"), e.Message);
            _service.ExitCode = StartupException.ExitCode;
            _lifetime.StopApplication();
        }
    }
}
