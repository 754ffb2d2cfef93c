using System.Collections.Concurrent;

namespace Libp2p.Hosting;

/// <summary>Backoff of failed addresses: 5 s plus the square of the number of attempts in seconds, at most 5 min.</summary>
internal sealed class DialBackoff(TimeProvider timeProvider)
{
    private const int MaxEntries = 4096;
    private static readonly TimeSpan Base = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<(PeerId, Multiaddr), (int Tries, DateTimeOffset Until)> _failed = new();

    public bool IsBlocked(PeerId peer, Multiaddr address) => _failed.TryGetValue((peer, address), out var entry) && entry.Until > timeProvider.GetUtcNow();

    public void Failed(PeerId peer, Multiaddr address)
    {
        var now = timeProvider.GetUtcNow();
        if (_failed.Count >= MaxEntries)
        {
            foreach (var (key, entry) in _failed)
            {
                if (entry.Until < now) _failed.TryRemove(key, out _);
            }
            if (_failed.Count >= MaxEntries) return;
        }
        _failed.AddOrUpdate(
            (peer, address),
            _ => (1, now + Base),
            (_, old) =>
            {
                var wait = Base + TimeSpan.FromSeconds((double)old.Tries * old.Tries);
                return (old.Tries + 1, now + (wait < MaxBackoff ? wait : MaxBackoff));
            });
    }

    public void Reset(PeerId peer)
    {
        foreach (var (key, _) in _failed)
        {
            if (key.Item1 == peer) _failed.TryRemove(key, out _);
        }
    }
}
