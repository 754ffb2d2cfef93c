using Cluster.Contracts;
using Grpc.Core;

namespace Cluster.Consensus.Figures;

/// <summary>Computes a result once for all callers, and only while it is requested. Thread-safe.</summary>
/// <param name="compute">Computes it, within a deadline. No single caller cancels it.</param>
/// <param name="ttlFactor">A result is kept for a second, or for this multiple of the time that it took.</param>
/// <param name="timeProvider">The source of time.</param>
internal sealed class SharedResult<T>(Func<Task<T>> compute, int ttlFactor, TimeProvider timeProvider)
    where T : class
{
    private static readonly TimeSpan MinTtl = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxStaleness = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private Run? _run;

    /// <summary>Returns the longest time for which a result is kept after its computation, however long that took.</summary>
    public Func<TimeSpan> GetMaxTtl { get; init; } = static () => TimeSpan.MaxValue;

    /// <summary>Waits for a current result.</summary>
    public async Task<T> GetAsync(CancellationToken cancellationToken)
    {
        var outcome = await GetRun().Task.WaitAsync(cancellationToken);
        return outcome.Value ?? throw outcome.Status.ToException(outcome.Cause);
    }

    /// <summary>Returns a current outcome if it takes at most two seconds. Otherwise returns the previous one, if it is recent.</summary>
    public async Task<Outcome?> GetLatestAsync(CancellationToken cancellationToken)
    {
        var run = GetRun();
        var left = WaitTimeout - timeProvider.GetElapsedTime(run.Started);
        if (left > TimeSpan.Zero)
            await ((Task)run.Task).WaitAsync(left, timeProvider, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return run.Task.IsCompleted ? await run.Task : run.Previous;
    }

    private Run GetRun()
    {
        lock (_lock)
        {
            if (_run is { Task.IsCompleted: false })
                return _run;
            var last = _run is { Task.IsCompletedSuccessfully: true } ? _run.Task.Result : null;
            var staleness = last is null ? MaxStaleness : timeProvider.GetElapsedTime(_run!.Started) - last.Ttl;
            if (staleness < TimeSpan.Zero)
                return _run!;
            return _run = new Run(timeProvider.GetTimestamp(), ComputeAsync(), staleness < MaxStaleness ? last : null);
        }
    }

    private async Task<Outcome> ComputeAsync()
    {
        var (started, time) = (timeProvider.GetTimestamp(), timeProvider.GetUtcNow());
        try
        {
            return new Outcome(await compute(), Grpc.Core.Status.DefaultSuccess, time, GetTtl(ttlFactor));
        }
        catch (RpcException error)
        {
            return new Outcome(null, error.Status, time, GetTtl(0)) { Cause = error.GetCause() };
        }

        TimeSpan GetTtl(int factor)
        {
            var duration = timeProvider.GetElapsedTime(started);
            return duration + TimeSpan.FromTicks(Math.Clamp(duration.Ticks * factor, MinTtl.Ticks, GetMaxTtl().Ticks));
        }
    }

    /// <summary>A value, or the status that says why there is none. Time and TTL refer to the start of the computation.</summary>
    public sealed record Outcome(T? Value, Grpc.Core.Status Status, DateTimeOffset Time, TimeSpan Ttl)
    {
        public ErrorCause Cause { get; init; }
    }

    private sealed record Run(long Started, Task<Outcome> Task, Outcome? Previous);
}
