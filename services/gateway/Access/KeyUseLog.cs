using System.Collections.Concurrent;
using System.Threading.Channels;

namespace Cluster.Gateway.Access;

/// <summary>Collects the keys that are in use, each at most once a minute, so that a call costs only a lookup. Thread-safe.</summary>
internal sealed class KeyUseLog(TimeProvider timeProvider)
{
    // A cluster has no more keys.
    private const int Capacity = 10_000;

    private static readonly TimeSpan Resolution = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, long> _notedAt = new();
    private readonly Channel<string> _unreported = Channel.CreateBounded<string>(Capacity);

    /// <summary>The IDs of the keys whose use is still to be reported.</summary>
    public ChannelReader<string> Unreported => _unreported.Reader;

    public void Note(string id)
    {
        if (_notedAt.TryGetValue(id, out var last) && timeProvider.GetElapsedTime(last) < Resolution)
            return;
        if (_unreported.Writer.TryWrite(id))
            _notedAt[id] = timeProvider.GetTimestamp();
    }

    /// <summary>Forgets a key, so that its next use is noted at once.</summary>
    public void Forget(string id) => _notedAt.TryRemove(id, out _);
}
