namespace Libp2p.Pubsub;

/// <summary>Ids of recent messages, so that each is delivered and relayed once.</summary>
internal sealed class SeenCache(TimeSpan ttl, int limit)
{
    private readonly HashSet<MessageId> _ids = [];
    private readonly Queue<(MessageId Id, DateTimeOffset Until)> _order = new();

    public bool Contains(MessageId id) => _ids.Contains(id);

    /// <summary>Remembers an id; false when it is known already.</summary>
    public bool Add(MessageId id, DateTimeOffset now)
    {
        Expire(now);
        if (!_ids.Add(id)) return false;
        _order.Enqueue((id, now + ttl));
        if (_order.Count > limit) _ids.Remove(_order.Dequeue().Id);
        return true;
    }

    public void Expire(DateTimeOffset now)
    {
        while (_order.TryPeek(out var oldest) && oldest.Until <= now) _ids.Remove(_order.Dequeue().Id);
    }
}
