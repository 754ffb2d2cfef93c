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

    /// <summary>Waits until the import may continue. No request is open meanwhile.</summary>
    Task PauseAsync(CancellationToken cancellationToken);
}
