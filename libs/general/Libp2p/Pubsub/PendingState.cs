namespace Libp2p.Pubsub;

/// <summary>
/// Subscriptions, GRAFTs and PRUNEs that wait for one peer. They describe a state and are not repeated, so none is dropped, but a later one
/// replaces an earlier one of the same topic, which also bounds their number. Not thread-safe.
/// </summary>
internal sealed class PendingState
{
    private PubsubRpc _waiting = new();

    /// <summary>Takes these parts out of a frame.</summary>
    /// <returns>What is left of the frame.</returns>
    public PubsubRpc TakeFrom(PubsubRpc rpc)
    {
        if (rpc.Subscriptions.Count + rpc.Graft.Count + rpc.Prune.Count == 0) return rpc;
        foreach (var change in rpc.Subscriptions)
        {
            _waiting.Subscriptions.RemoveAll(earlier => earlier.Topic == change.Topic);
            _waiting.Subscriptions.Add(change);
        }
        foreach (string topic in rpc.Graft)
        {
            Forget(topic);
            _waiting.Graft.Add(topic);
        }
        foreach (var prune in rpc.Prune)
        {
            Forget(prune.Topic);
            _waiting.Prune.Add(prune);
        }
        var rest = new PubsubRpc();
        rest.Publish.AddRange(rpc.Publish);
        rest.IHave.AddRange(rpc.IHave);
        rest.IWant.AddRange(rpc.IWant);
        rest.IDontWant.AddRange(rpc.IDontWant);
        return rest;
    }

    /// <summary>Returns a frame with all that waits; null if nothing does.</summary>
    public PubsubRpc? Take()
    {
        if (_waiting.IsEmpty) return null;
        var taken = _waiting;
        _waiting = new PubsubRpc();
        return taken;
    }

    private void Forget(string topic)
    {
        _waiting.Graft.Remove(topic);
        _waiting.Prune.RemoveAll(earlier => earlier.Topic == topic);
    }
}
