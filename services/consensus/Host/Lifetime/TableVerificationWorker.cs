using Cluster.Hosting;
using Cluster.Pinset;
using Cluster.Storage;

namespace Cluster.Consensus.Lifetime;

/// <summary>Checks the tables of a pinset that is too large for the start to wait. Damage ends the peer as it does at a start.</summary>
internal sealed partial class TableVerificationWorker(
    Database database, ServiceContext context, IHostApplicationLifetime lifetime, TimeProvider timeProvider, ILogger logger)
    : BackgroundService
{
    /// <summary>The start has the disk first.</summary>
    private static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await Task.Delay(StartDelay, timeProvider, stoppingToken);
        try
        {
            // The check cannot be cancelled. The other parts stop without it, and the closing of the database waits for it.
            await Task.Factory.StartNew(database.VerifyTables, stoppingToken, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .WaitAsync(stoppingToken);
            Verified(logger);
        }
        catch (StorageException error) when (error.Kind == StorageErrorKind.Corruption)
        {
            await Console.Error.WriteLineAsync(RecoveryAdvice.Create(error.Message, context.Configuration));
            context.ExitCode = StartupException.DamageExitCode;
            lifetime.StopApplication();
        }
        catch (StorageException error)
        {
            NotVerified(logger, error.Message);
        }
    }

    [LoggerMessage(EventId = 2790, Level = LogLevel.Information, Message = "checked all files of the pinset")]
    private static partial void Verified(ILogger logger);

    [LoggerMessage(EventId = 2791, Level = LogLevel.Error, Message = "could not check the files of the pinset: {Reason}")]
    private static partial void NotVerified(ILogger logger, string reason);
}
