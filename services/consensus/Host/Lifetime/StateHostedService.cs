using System.Diagnostics.Metrics;
using Cluster.Consensus.Backup;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Cluster.Storage;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Lifetime;

/// <summary>Publishes the size of the state as a metric; at shutdown completes accepted writes and closes the database.</summary>
internal sealed class StateHostedService : IHostedService, IDisposable
{
    private readonly IConsensus _consensus;
    private readonly Database _database;
    private readonly IAsyncDisposable _network;
    private readonly ClusterLeaver _departure;
    private readonly ILogger _logger;
    private readonly Meter _meter = new("Cluster.Consensus");

    private readonly bool _supervised;

    /// <param name="consensus">The consensus.</param>
    /// <param name="database">Closed last.</param>
    /// <param name="network">Serves the state: closed after the last broadcast and before the database.</param>
    /// <param name="departure">Removes the state if the peer leaves its cluster.</param>
    /// <param name="metrics">The pings of all peers.</param>
    /// <param name="logger">Facility <c>cluster</c>.</param>
    /// <param name="supervised">Whether a supervisor logs the shutdown.</param>
    internal StateHostedService(IConsensus consensus, Database database, IAsyncDisposable network, ClusterLeaver departure, MetricCache metrics, ILogger logger, bool supervised)
    {
        _supervised = supervised;
        _consensus = consensus;
        _database = database;
        _network = network;
        _departure = departure;
        _logger = logger;
        _meter.CreateObservableGauge(
            "ipfscluster_pins", () => _consensus.State.CountListedPins(), description: "Total number of cluster pins");
        PeersetMetrics.Register(_meter, _consensus.State, metrics);
        BackupMetrics.Register(_meter, _consensus.State, TimeProvider.System);
        Users.UsageMetrics.Register(_meter, _consensus.State);
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        if (!_supervised)
            ClusterLog.ShuttingDown(_logger);
        _meter.Dispose();

        // Each step is taken whatever became of those before it: what was accepted is written, the database is closed.
        try
        {
            // An election can take longer than the host allows for a stop, so the departure has a timeout of its own.
            await _departure.LeaveAsync(CancellationToken.None);
        }
        finally
        {
            using var timeout = new Deadline(ServiceHost.ShutdownTimeout, TimeProvider.System, CancellationToken.None);
            try
            {
                await _consensus.ShutdownAsync(timeout.Token);
            }
            finally
            {
                try
                {
                    await _network.DisposeAsync();
                    await _departure.FinishAsync(timeout.Token);
                }
                finally
                {
                    _database.Dispose();
                }
            }
        }
    }

    public void Dispose() => _meter.Dispose();
}
