using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Connector.Healing;

/// <summary>Knows whether the tracker lists any copy as damaged, without asking it for each upload. Thread-safe.</summary>
/// <remarks>The tracker learns of all damage from this service, so an answer stays true until <see cref="OnFound"/> is called.</remarks>
public sealed class KnownDamage(
    ScrubService.ScrubServiceClient tracker, TimeProvider timeProvider, ILogger logger, CancellationToken stopping)
{
    /// <summary>It is long enough for the tracker to record damage that has just been found.</summary>
    internal static readonly TimeSpan AnswerTtl = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private Task<bool>? _isAbsent;
    private long _askedAt;

    /// <summary>Raised whenever a check finds damage.</summary>
    public event Action? Found;

    /// <summary>Returns true only if no copy is listed as damaged. It never waits, and returns false while it has no answer.</summary>
    public bool IsAbsent()
    {
        lock (_lock)
        {
            if (_isAbsent is null || timeProvider.GetElapsedTime(_askedAt) >= AnswerTtl)
                (_isAbsent, _askedAt) = (AskAsync(), timeProvider.GetTimestamp());
            return _isAbsent is { IsCompleted: true, Result: true };
        }
    }

    /// <summary>Notes damage before it is reported to the tracker.</summary>
    public void OnFound()
    {
        lock (_lock)
            (_isAbsent, _askedAt) = (Task.FromResult(false), timeProvider.GetTimestamp());
        Found?.Invoke();
    }

    private async Task<bool> AskAsync()
    {
        try
        {
            return await tracker.ScrubAsync(new(), null, timeProvider.GetUtcNow().UtcDateTime + AnswerTtl, stopping) is { Damaged: 0 };
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException)
        {
            HealingLog.DamageUnknown(logger, error.Message);
            return false;
        }
    }
}
