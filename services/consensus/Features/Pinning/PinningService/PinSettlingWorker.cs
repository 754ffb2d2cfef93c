using Cluster.Consensus.Replication;
using Cluster.Model;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.PinningService;

/// <summary>
/// Settles pins that do not fit the requests of the Pinning Service API after changes of several peers met: two peers removed the last two
/// requests for a content, or a v1.1.6 peer gave it an expiry (docs/internals/requests.md).
/// </summary>
public sealed class PinSettlingWorker(
    IConsensus consensus, Readiness readiness, ClusterOptions settings, TimeProvider timeProvider, ILogger logger) : BackgroundService
{
    private const int MaxBatch = 1000;

    // The rest of a change that another peer made is usually on its way, and one peer's repair is enough for all.
    private static readonly TimeSpan MinDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(5);

    /// <summary>Settles what is unsettled now.</summary>
    /// <returns>Number of contents looked at.</returns>
    public async Task<int> RunOnceAsync(CancellationToken cancellationToken)
    {
        await consensus.StateMergedAsync(cancellationToken);
        var now = GoTime.Now(timeProvider);
        IReadOnlyList<StateOperation> operations;
        using (var snapshot = consensus.State.CreateSnapshot())
            operations = [.. snapshot.Requests.Unsettled(MaxBatch).Select(cid => StateOperation.Settle(cid, now))];
        if (operations.Count > 0)
            await consensus.CommitAsync(operations, cancellationToken);
        consensus.State.Requests.ResetUnsettled();
        return operations.Count;
    }

    /// <inheritdoc/>
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (settings.FollowerMode)
            return;
        try
        {
            await readiness.WhenReady.WaitAsync(stoppingToken);
            while (true)
            {
                await consensus.State.Requests.WaitForUnsettledAsync(stoppingToken);
                await Task.Delay(MinDelay + ((MaxDelay - MinDelay) * Random.Shared.NextDouble()), timeProvider, stoppingToken);
                try
                {
                    await RunOnceAsync(stoppingToken);
                }
                catch (Exception e) when (!stoppingToken.IsCancellationRequested)
                {
                    ClusterLog.SettlingFailed(logger, e.Message);
                }
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The peer stops.
        }
    }
}
