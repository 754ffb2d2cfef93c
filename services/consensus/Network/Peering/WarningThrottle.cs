namespace Cluster.Consensus.Peering;

/// <summary>Lets a warning about the same machine or peer pass once in ten minutes, however often there is a reason for it.</summary>
/// <typeparam name="TSubject">What a warning is about.</typeparam>
internal sealed class WarningThrottle<TSubject>(TimeProvider time)
    where TSubject : notnull
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(10);

    /// <summary>Maximum number of remembered subjects, because the port may be public; beyond that no new ones pass until some expire.</summary>
    private const int MaxSubjects = 256;

    private readonly Lock _lock = new();
    private readonly Dictionary<TSubject, DateTimeOffset> _named = [];

    /// <summary>Returns the subjects of the last ten minutes.</summary>
    public IReadOnlyList<TSubject> GetRecent()
    {
        lock (_lock)
            return [.. _named.Where(named => time.GetUtcNow() - named.Value < Interval).Select(static named => named.Key)];
    }

    public bool TryPass(TSubject subject)
    {
        lock (_lock)
        {
            var now = time.GetUtcNow();
            foreach (var (key, said) in _named)
            {
                // Removing while enumerating is permitted.
                if (now - said >= Interval)
                    _named.Remove(key);
            }

            return _named.Count < MaxSubjects && _named.TryAdd(subject, now);
        }
    }
}
