namespace Libp2p.Hosting;

/// <summary>
/// Looks up addresses of peers that cannot be reached at the known ones. Concurrent calls for a peer share one lookup, and a fruitless one is not repeated
/// for a while: a dead peer is dialled often.
/// </summary>
internal sealed class PeerRouting(HostOptions options)
{
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<PeerId, (Task<IReadOnlyList<Multiaddr>> Lookup, DateTimeOffset Expires)> _recent = [];

    /// <summary>Finds addresses of a peer; null for a host without routing.</summary>
    public Func<PeerId, CancellationToken, Task<IReadOnlyList<Multiaddr>>>? Find { get; set; }

    /// <summary>Returns addresses of a peer that are not among those that failed.</summary>
    public async Task<IReadOnlyList<Multiaddr>> FindOthersAsync(PeerId peer, IReadOnlyCollection<Multiaddr> failed, CancellationToken stopping, CancellationToken cancellationToken)
    {
        if (Find is not { } find) return [];
        Task<IReadOnlyList<Multiaddr>> lookup;
        lock (_lock)
        {
            var now = options.Time.GetUtcNow();
            foreach (var (key, entry) in _recent)
            {
                // Removing while enumerating is permitted.
                if (entry.Expires <= now && entry.Lookup.IsCompleted) _recent.Remove(key);
            }
            if (_recent.TryGetValue(peer, out var recent)) lookup = recent.Lookup;
            else _recent.Add(peer, (lookup = Task.Run(() => FindAsync(find, peer, stopping), CancellationToken.None), now + Rest));
        }
        return [.. (await lookup.WaitAsync(cancellationToken)).Except(failed)];
    }

    private async Task<IReadOnlyList<Multiaddr>> FindAsync(Func<PeerId, CancellationToken, Task<IReadOnlyList<Multiaddr>>> find, PeerId peer, CancellationToken stopping)
    {
        using var limit = new CancellationTokenSource(options.DialTimeout, options.Time);
        using var both = CancellationTokenSource.CreateLinkedTokenSource(limit.Token, stopping);
        try
        {
            return await find(peer, both.Token);
        }
        catch (Exception e) when (e is IOException or TimeoutException or OperationCanceledException)
        {
            return [];
        }
    }
}
