namespace KuboRpc;

/// <summary>
/// Lets an import pause, for example for a garbage collection. Kubo collects nothing while a request of an import is open, so the import
/// first ends its request and pins the blocks that it has sent. Either method may throw to end the import.
/// </summary>
public interface IImportPacer
{
    /// <summary>Returns whether the import must pause. It is called every second, every 8 MiB, and after the last block.</summary>
    /// <param name="isLast">Whether all blocks have been sent, so that only their pins are left to make.</param>
    /// <param name="cancellationToken">Cancelled with the import.</param>
    ValueTask<bool> MustPauseAsync(bool isLast, CancellationToken cancellationToken);

    /// <summary>Takes the place of <see cref="MustPauseAsync"/> when no block has arrived since the last call.</summary>
    ValueTask<bool> MustPauseWhileIdleAsync(CancellationToken cancellationToken) => MustPauseAsync(isLast: false, cancellationToken);

    /// <summary>
    /// Waits until the IPFS daemon has memory for another request. It is called only when there is something to send, so an import that
    /// has paused holds no memory while it waits for its source.
    /// </summary>
    Task BeginRequestAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Waits until the import may continue. No request is open meanwhile.</summary>
    Task PauseAsync(CancellationToken cancellationToken);
}
