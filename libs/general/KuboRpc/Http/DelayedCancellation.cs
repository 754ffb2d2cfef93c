using System.Diagnostics;

namespace KuboRpc.Http;

/// <summary>Passes a cancellation on, but not before a minimum age. That is real time, like the IPFS daemon's work.</summary>
internal sealed class DelayedCancellation : IDisposable
{
    private readonly CancellationTokenSource _source = new();
    private readonly CancellationTokenRegistration _registration;

    public DelayedCancellation(TimeSpan minAge, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        _registration = cancellationToken.Register(() =>
        {
            var left = minAge - Stopwatch.GetElapsedTime(started);
            if (left > TimeSpan.Zero)
                _source.CancelAfter(left);
            else
                _source.Cancel();
        });
    }

    public CancellationToken Token => _source.Token;

    public void Dispose()
    {
        _registration.Dispose();
        _source.Dispose();
    }
}
