namespace KuboRpc.Blocks;

/// <summary>Waits for the blocks of one import, and meanwhile asks its <see cref="IImportPacer"/> at intervals. Not thread-safe.</summary>
/// <param name="source">The blocks.</param>
/// <param name="pacer">Null if the import never pauses.</param>
/// <param name="timeProvider">Measures the intervals.</param>
internal sealed class ImportPacing(PeekableBlockSource source, IImportPacer? pacer, TimeProvider timeProvider)
{
    private const long PollBytes = 8 << 20;

    // Even the smallest block takes this much of a disk.
    private const int MinBlockBytes = 4096;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private long _polledAt = timeProvider.GetTimestamp();
    private long _bytesSincePoll;
    private bool _isPauseDue;

    /// <summary>Counts a block that has been sent.</summary>
    public void OnSent(int bytes) => _bytesSincePoll += Math.Max(bytes, MinBlockBytes);

    /// <summary>Waits between two requests until a block or the end of the blocks has arrived, and pauses whenever that is due.</summary>
    public async Task WaitBetweenRequestsAsync(CancellationToken cancellationToken)
    {
        if (pacer is null)
        {
            await source.PeekAsync();
            return;
        }

        do
        {
            if (await IsPauseDueAsync(cancellationToken))
                await pacer.PauseAsync(cancellationToken);
            _isPauseDue = false;
        }
        while (!await source.PeekAsync(PollInterval) && !source.HasEnded);
        await pacer.BeginRequestAsync(cancellationToken);
    }

    /// <summary>Waits within a request for the next block. Returns false at the end, after the timeout, or if a pause is due.</summary>
    public async ValueTask<bool> WaitForBlockAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (pacer is null)
            return await source.PeekAsync(timeout);
        var started = timeProvider.GetTimestamp();
        while (!await IsPauseDueAsync(cancellationToken))
        {
            if (await source.PeekAsync(PollInterval))
                return true;
            if (source.HasEnded || timeProvider.GetElapsedTime(started) >= timeout)
                break;
        }

        return false;
    }

    /// <summary>Returns whether the current request is the last: all blocks have been sent, and no pause is due.</summary>
    public async ValueTask<bool> MayFinishAsync(CancellationToken cancellationToken)
    {
        if (!source.HasEnded)
            return false;
        _isPauseDue = _isPauseDue || (pacer is not null && await pacer.MustPauseAsync(isLast: true, cancellationToken));
        return !_isPauseDue;
    }

    private async ValueTask<bool> IsPauseDueAsync(CancellationToken cancellationToken)
    {
        var isPollDue = _bytesSincePoll >= PollBytes || timeProvider.GetElapsedTime(_polledAt) >= PollInterval;
        if (_isPauseDue || !isPollDue)
            return _isPauseDue;
        _isPauseDue = _bytesSincePoll == 0 && !source.IsReady && !source.HasEnded
            ? await pacer!.MustPauseWhileIdleAsync(cancellationToken)
            : await pacer!.MustPauseAsync(isLast: false, cancellationToken);
        (_polledAt, _bytesSincePoll) = (timeProvider.GetTimestamp(), 0);
        return _isPauseDue;
    }
}
