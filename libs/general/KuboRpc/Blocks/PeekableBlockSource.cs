namespace KuboRpc.Blocks;

/// <summary>The blocks to write, with a look-ahead of one and a timeout.</summary>
internal sealed class PeekableBlockSource(IAsyncEnumerator<KuboBlock> blocks, TimeProvider timeProvider, CancellationToken cancellationToken) : IAsyncDisposable
{
    private Task<bool>? _next;

    /// <summary>Waits for the next block; false at the end.</summary>
    public Task<bool> PeekAsync() => Next.WaitAsync(cancellationToken);

    /// <summary>Waits for the next block; returns false at the end of the blocks or after the timeout.</summary>
    public async ValueTask<bool> PeekAsync(TimeSpan patience)
    {
        if (Next.IsCompleted)
            return await Next;
        try
        {
            return await Next.WaitAsync(patience, timeProvider, cancellationToken);
        }
        catch (TimeoutException)
        {
            return false;
        }
    }

    /// <summary>Whether <see cref="Current"/> is there without waiting.</summary>
    public bool IsReady => Next.IsCompletedSuccessfully && Next.Result;

    /// <summary>Whether the last peek found the end of the blocks.</summary>
    public bool HasEnded => Next.IsCompletedSuccessfully && !Next.Result;

    /// <summary>The block that a peek found.</summary>
    public KuboBlock Current => blocks.Current;

    /// <summary>Consumes the block found by the last peek.</summary>
    public void Take() => _next = null;

    public async ValueTask DisposeAsync()
    {
        if (_next is { } pending)
        {
            // An enumerator must not be disposed while it moves; the caller's cancellation, or its next block, ends the move.
            await pending.ContinueWith(_ => { }, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }
        await blocks.DisposeAsync();
    }

    private Task<bool> Next => _next ??= blocks.MoveNextAsync().AsTask();
}
