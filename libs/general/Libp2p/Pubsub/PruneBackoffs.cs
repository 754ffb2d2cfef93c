namespace Libp2p.Pubsub;

/// <summary>Peers that must not be grafted to a topic until a given time: for local reasons, or because they requested it.</summary>
internal sealed class PruneBackoffs
{
    private readonly Dictionary<(string Topic, PeerId Peer), DateTimeOffset> _ours = [];
    private readonly Dictionary<(string Topic, PeerId Peer), DateTimeOffset> _theirs = [];

    public bool IsActive(string topic, PeerId peer, DateTimeOffset now) => IsActive(_ours, topic, peer, now) || IsActive(_theirs, topic, peer, now);

    /// <summary>Backs off for a while; a longer one that holds already stays.</summary>
    public void Add(string topic, PeerId peer, DateTimeOffset now, TimeSpan duration) => Add(_ours, topic, peer, now + duration);

    /// <summary>Adds a backoff that the peer requested.</summary>
    public void AddRequested(string topic, PeerId peer, DateTimeOffset now, TimeSpan duration) => Add(_theirs, topic, peer, now + duration);

    /// <summary>
    /// Removes the backoffs that a disconnected peer requested. A restarted peer does not know them; rejecting its GRAFT would keep it out
    /// of the mesh for another minute.
    /// </summary>
    public void RemovePeer(PeerId peer)
    {
        foreach (var key in _theirs.Keys)
            if (key.Peer == peer) _theirs.Remove(key);
    }

    public void Expire(DateTimeOffset now)
    {
        Expire(_ours, now);
        Expire(_theirs, now);
    }

    private static bool IsActive(Dictionary<(string Topic, PeerId Peer), DateTimeOffset> until, string topic, PeerId peer, DateTimeOffset now) =>
        until.TryGetValue((topic, peer), out var end) && now < end;

    private static void Add(Dictionary<(string Topic, PeerId Peer), DateTimeOffset> until, string topic, PeerId peer, DateTimeOffset end)
    {
        if (!until.TryGetValue((topic, peer), out var present) || present < end) until[(topic, peer)] = end;
    }

    private static void Expire(Dictionary<(string Topic, PeerId Peer), DateTimeOffset> until, DateTimeOffset now)
    {
        foreach (var (key, end) in until)
            if (end <= now) until.Remove(key);
    }
}
