using Cluster.Hosting;
using Cluster.Hosting.Workers;
using Cluster.Pinset;
using Cluster.Storage;

namespace Cluster.Consensus.Lifetime;

/// <summary>Checks the tables of a pinset that is too large for the start to wait. Damage ends the peer as it does at a start.</summary>
internal sealed partial class TableVerificationWorker(
    Database database, ServiceContext context, IHostApplicationLifetime lifetime, ILogger logger) : IWorker
{
    public string Name => "table-check";

    public bool NeedsReadiness => false;

    /// <summary>The start has the disk first.</summary>
    public Pace FirstStep => Pace.After(TimeSpan.FromSeconds(1));

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        try
        {
            // The check cannot be cancelled. The other parts stop without it, and the closing of the database waits for it.
            await Task.Factory.StartNew(database.VerifyTables, cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .WaitAsync(cancellationToken);
            Verified(logger);
        }
        catch (StorageException error) when (error.Kind == StorageErrorKind.Corruption)
        {
            await Console.Error.WriteLineAsync(RecoveryAdvice.Create(error.Message, context.Configuration), CancellationToken.None);
            context.ExitCode = StartupException.DamageExitCode;
            lifetime.StopApplication();
        }
        catch (StorageException error)
        {
            NotVerified(logger, error.Message);
        }

        return Pace.Done;
    }

    [LoggerMessage(EventId = 2790, Level = LogLevel.Information, Message = "checked all files of the pinset")]
    private static partial void Verified(ILogger logger);

    [LoggerMessage(EventId = 2791, Level = LogLevel.Error, Message = "could not check the files of the pinset: {Reason}")]
    private static partial void NotVerified(ILogger logger, string reason);
}
