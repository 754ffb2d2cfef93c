using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Cluster.Pinset;

namespace Cluster.Consensus.Lifetime;

/// <summary>
/// Ends the process when the pinset's database has stopped taking writes. The supervisor or the container runtime starts it again, which
/// reopens the database and checks its files. While the disk still fails, that start fails and the peer is reported as unhealthy.
/// </summary>
internal sealed partial class DatabaseFailureWatcher(
    PinStore state, ServiceContext context, IHostApplicationLifetime lifetime, ILogger logger) : IWorker
{
    public string Name => "database-watcher";

    public bool NeedsReadiness => false;

    public Pace FirstStep => Pace.Idle;

    public Task WaitAsync(CancellationToken cancellationToken) => state.Database.Failed.WaitAsync(cancellationToken);

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (!state.Database.Failed.IsCompleted)
            return Pace.Idle;
        Stopping(logger, (await state.Database.Failed).Message);
        context.ExitCode = 1;
        lifetime.StopApplication();
        return Pace.Done;
    }

    [LoggerMessage(2792, LogLevel.Error, "the pinset takes no more writes, so the consensus service exits to open it again: {Reason}")]
    private static partial void Stopping(ILogger logger, string reason);
}
