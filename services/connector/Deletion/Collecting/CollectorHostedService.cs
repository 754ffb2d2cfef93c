using Cluster.Hosting.Stores;

namespace Cluster.Connector.Deletion;

/// <summary>Empties the trash of an interrupted collection before the connector serves, and carries the notes over a clean stop.</summary>
internal sealed class CollectorHostedService(BlockTrash trash, GarbageNotes notes, string notesPath, ILogger logger)
    : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken)
    {
        Try(trash.RestoreAll, CollectorLog.NotRestored);
        Try(() => notes.Load(notesPath), CollectorLog.NotesLost);
        return Task.CompletedTask;
    }

    public Task StoppedAsync(CancellationToken cancellationToken)
    {
        Try(() => notes.Save(notesPath), CollectorLog.NotesLost);
        return Task.CompletedTask;
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>A peer with a full or read-only disk must still start and stop.</summary>
    private void Try(Action step, Action<ILogger, string> report)
    {
        try
        {
            step();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            report(logger, error.Message);
        }
    }
}
