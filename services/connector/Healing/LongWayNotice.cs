namespace Cluster.Connector.Healing;

/// <summary>Tells the operator that healing has had to delete blocks, for which Kubo reads the whole store. Thread-safe.</summary>
public sealed class LongWayNotice(TimeProvider timeProvider)
{
    private const string Reason = "because its IPFS daemon does not overwrite a corrupt block. "
        + "Kubo does that if Datastore.BlockKeyCacheSize is 0 and Datastore.WriteThrough is not false.";

    private static readonly TimeSpan Ttl = TimeSpan.FromDays(7);

    private readonly Lock _lock = new();
    private bool _isRunning;
    private long? _endedAt;

    /// <summary>Notes a replacement until the result is disposed. One runs at a time.</summary>
    public IDisposable Begin()
    {
        lock (_lock)
            _isRunning = true;
        return new Replacement(this);
    }

    /// <summary>Returns sentences that follow the name of the peer; empty if there is nothing to tell.</summary>
    public string Describe()
    {
        lock (_lock)
        {
            return _isRunning ? $"is healing the long way, which may read the whole store and hold up uploads, {Reason}"
                : _endedAt is { } at && timeProvider.GetElapsedTime(at) < Ttl ? $"has had to heal the long way in the last week, {Reason}"
                : string.Empty;
        }
    }

    private void End()
    {
        lock (_lock)
            (_isRunning, _endedAt) = (false, timeProvider.GetTimestamp());
    }

    private sealed class Replacement(LongWayNotice owner) : IDisposable
    {
        public void Dispose() => owner.End();
    }
}
