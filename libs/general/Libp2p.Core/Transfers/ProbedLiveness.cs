namespace Libp2p.Transfers;

/// <summary>The liveness of a neighbour that answers a cheap request. It sends nothing until a watch asks. Thread-safe.</summary>
/// <param name="probeAsync">Sends the request, and returns whether the neighbour has answered. An error that it sent is an answer.</param>
/// <param name="timeProvider">The clock.</param>
public sealed class ProbedLiveness(Func<CancellationToken, Task<bool>> probeAsync, TimeProvider timeProvider) : ILiveness
{
    private static readonly TimeSpan MinProbeInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private long _heard = timeProvider.GetTimestamp();
    private long? _probed;
    private bool _isProbing;

    /// <inheritdoc/>
    public TimeSpan Silence => timeProvider.GetElapsedTime(Volatile.Read(ref _heard));

    /// <summary>Records that the neighbour has sent something, which saves a probe.</summary>
    public void MarkHeard() => Volatile.Write(ref _heard, timeProvider.GetTimestamp());

    /// <inheritdoc/>
    public void Probe()
    {
        lock (_lock)
        {
            if (_isProbing || (_probed is { } last && timeProvider.GetElapsedTime(last) < MinProbeInterval))
                return;
            (_isProbing, _probed) = (true, timeProvider.GetTimestamp());
        }

        _ = RunProbeAsync();
    }

    private async Task RunProbeAsync()
    {
        using var limit = new CancellationTokenSource(TransferWatch.SilenceTimeout, timeProvider);
        try
        {
            if (await probeAsync(limit.Token))
                MarkHeard();
        }
        catch (OperationCanceledException)
        {
            // The watches report the silence.
        }
        finally
        {
            lock (_lock)
                _isProbing = false;
        }
    }
}
