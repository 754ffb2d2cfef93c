using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Storage;
using Microsoft.Extensions.Logging;

namespace Cluster.Consensus.Lifetime;

/// <summary>
/// Flushes the database after a burst of writes, so that the next start has no log to replay, and returns the memory of the burst to the system.
/// </summary>
internal sealed class IdleFlushWorker(PinStore state, ILogger logger) : IWorker
{
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(10);

    /// <summary>Less is not worth the work.</summary>
    private const ulong MinChanges = 1000;

    private ulong _tidied = state.Totals.Sequence;
    private ulong _seen = state.Totals.Sequence;

    public string Name => "idle-flush";

    public bool NeedsReadiness => false;

    public Pace FirstStep => Pace.After(IdleTime);

    public Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var now = state.Totals.Sequence;
        if (now == _seen && now - _tidied >= MinChanges)
        {
            _tidied = now;
            Flush();
        }

        _seen = now;
        return Task.FromResult(Pace.After(IdleTime));
    }

    private void Flush()
    {
        try
        {
            state.Database.Flush();
        }
        catch (StorageException e)
        {
            ClusterLog.TidyFailed(logger, e.Message);
        }

        // After the flush: what the memtables held is free only now.
        ProcessMemory.Trim();
    }
}
