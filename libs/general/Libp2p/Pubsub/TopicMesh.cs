using System.Collections;

namespace Libp2p.Pubsub;

/// <summary>The mesh members of a topic. Reports every change, so that connections to members can be protected.</summary>
internal sealed class TopicMesh(string topic, Action<string, PeerId, bool> changed) : IReadOnlyCollection<PeerId>
{
    private readonly HashSet<PeerId> _members = [];

    public int Count => _members.Count;

    public bool Contains(PeerId peer) => _members.Contains(peer);

    public bool Add(PeerId peer)
    {
        if (!_members.Add(peer)) return false;
        changed(topic, peer, true);
        return true;
    }

    public void Remove(PeerId peer)
    {
        if (_members.Remove(peer)) changed(topic, peer, false);
    }

    public void Clear()
    {
        foreach (var peer in _members.ToArray()) Remove(peer);
    }

    public IEnumerator<PeerId> GetEnumerator() => _members.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
