namespace GoRpc;

/// <summary>Cancels a served call: by its deadline, its caller, or the stop of the server.</summary>
internal sealed class CallCancellation : IDisposable
{
    private readonly CancellationTokenSource? timer;
    private readonly CancellationTokenSource ending;

    public CallCancellation(TimeSpan? deadline, TimeProvider time, CancellationToken stopping)
    {
        if (deadline is { } limit)
        {
            timer = new CancellationTokenSource(limit, time);
            ending = CancellationTokenSource.CreateLinkedTokenSource(stopping, timer.Token);
        }
        else
        {
            ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        }
    }

    public CancellationToken Token => ending.Token;

    /// <summary>The error message of Go's context.</summary>
    public string ContextError => timer is { IsCancellationRequested: true } ? "context deadline exceeded" : "context canceled";

    public void CancelByCaller() => ending.Cancel();

    public void Dispose()
    {
        ending.Dispose();
        timer?.Dispose();
    }
}
