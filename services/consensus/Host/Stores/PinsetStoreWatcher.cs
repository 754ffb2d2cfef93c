using Cluster.Hosting;
using Cluster.Hosting.Stores;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Stores;

/// <summary>Records the pinset if that has failed at the start. Ends a service without a supervisor when its pinset vanishes.</summary>
internal sealed partial class PinsetStoreWatcher(
    PinsetRecorder recorder, ServiceContext context, IHostApplicationLifetime lifetime, ILogger logger) : IWorker
{
    public string Name => "store-watcher";

    public bool NeedsReadiness => false;

    public Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        recorder.Record();
        if (context.Options.Supervised)
            return Task.FromResult(Pace.Done);
        if (recorder.Check.FindFault() is not { } fault)
            return Task.FromResult(Pace.After(StoreCheck.Interval));
        Stopping(logger, fault.Description, fault.Cure);
        context.ExitCode = 1;
        lifetime.StopApplication();
        return Task.FromResult(Pace.Done);
    }

    [LoggerMessage(9655, LogLevel.Error, "the consensus service exits, because {Description}. {Cure}")]
    private static partial void Stopping(ILogger logger, string description, string cure);
}
