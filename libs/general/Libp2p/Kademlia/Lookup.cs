namespace Libp2p.Kademlia;

/// <summary>
/// State of an iterative query: which peer to ask next, and when it is complete. Does no I/O; not thread-safe. It completes when the k
/// closest reachable peers have responded.
/// </summary>
public sealed class Lookup(KademliaKey target, PeerId self, int bucketSize, int concurrency)
{
    // Bounds a query when peers keep returning new ones.
    private const int MaxPeersSeen = 1000;

    private readonly SortedDictionary<KademliaKey, Contact> _contacts = new(Comparer<KademliaKey>.Create(target.CompareDistance));
    private readonly Dictionary<PeerId, Contact> _byPeer = [];

    private enum State
    {
        Heard,
        Waiting,
        Asked,
        Unreachable,
    }

    private sealed record Contact(PeerId Peer)
    {
        public State State { get; set; }
    }

    /// <summary>Number of active requests.</summary>
    public int Waiting { get; private set; }

    /// <summary>Whether all required peers have responded.</summary>
    public bool IsDone => Waiting == 0 && Candidate() is null;

    /// <summary>The peers that responded, closest first.</summary>
    public IReadOnlyList<PeerId> Nearest => [.. _contacts.Values.Where(contact => contact.State == State.Asked).Take(bucketSize).Select(contact => contact.Peer)];

    /// <summary>Adds candidates.</summary>
    public void Add(IEnumerable<PeerId> peers)
    {
        foreach (var peer in peers)
        {
            if (peer == self || _byPeer.Count >= MaxPeersSeen || _byPeer.ContainsKey(peer)) continue;
            var contact = new Contact(peer);
            _byPeer.Add(peer, contact);
            _contacts[KademliaKey.Of(peer)] = contact;
        }
    }

    /// <summary>Returns the next peer to ask and marks it as active; null if there is none at the moment.</summary>
    public PeerId? Next()
    {
        if (Waiting >= concurrency || Candidate() is not { } contact) return null;
        contact.State = State.Waiting;
        Waiting++;
        return contact.Peer;
    }

    /// <summary>Handles a response with closer peers.</summary>
    public void Answered(PeerId peer, IEnumerable<PeerId> closer)
    {
        End(peer, State.Asked);
        // A peer names k others at most; more is none of ours to remember.
        Add(closer.Take(2 * bucketSize));
    }

    /// <summary>Handles a failed request.</summary>
    public void Failed(PeerId peer) => End(peer, State.Unreachable);

    private void End(PeerId peer, State state)
    {
        if (!_byPeer.TryGetValue(peer, out var contact) || contact.State != State.Waiting) return;
        contact.State = state;
        Waiting--;
    }

    private Contact? Candidate()
    {
        int reachable = 0;
        foreach (var contact in _contacts.Values)
        {
            if (contact.State == State.Unreachable) continue;
            if (contact.State == State.Heard) return contact;
            if (++reachable >= bucketSize) return null;
        }
        return null;
    }
}
