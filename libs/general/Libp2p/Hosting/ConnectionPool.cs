namespace Libp2p.Hosting;

/// <summary>The open connections, by peer.</summary>
internal sealed class ConnectionPool
{
    private readonly Lock _gate = new();
    private readonly Dictionary<PeerId, List<PeerConnection>> _byPeer = [];
    private int _count;

    public int Count => Volatile.Read(ref _count);

    public void Add(PeerConnection connection)
    {
        lock (_gate)
        {
            if (!_byPeer.TryGetValue(connection.RemotePeer, out var list)) _byPeer.Add(connection.RemotePeer, list = []);
            list.Add(connection);
            _count++;
        }
    }

    /// <summary>Removes a connection; true if it was the peer's last.</summary>
    public bool Remove(PeerConnection connection)
    {
        lock (_gate)
        {
            if (!_byPeer.TryGetValue(connection.RemotePeer, out var list) || !list.Remove(connection)) return false;
            _count--;
            return list.Count == 0 && _byPeer.Remove(connection.RemotePeer);
        }
    }

    public IReadOnlyList<PeerConnection> All
    {
        get
        {
            lock (_gate) return [.. _byPeer.Values.SelectMany(list => list)];
        }
    }

    public IReadOnlyList<PeerId> Peers
    {
        get
        {
            lock (_gate) return [.. _byPeer.Keys];
        }
    }

    public IReadOnlyList<PeerConnection> To(PeerId peer)
    {
        lock (_gate) return _byPeer.TryGetValue(peer, out var list) ? [.. list] : [];
    }

    /// <summary>The connection for a new stream. Of equally good ones it is that with most streams, else the oldest.</summary>
    public PeerConnection? SelectConnection(PeerId peer)
    {
        lock (_gate)
        {
            PeerConnection? best = null;
            if (!_byPeer.TryGetValue(peer, out var list)) return null;
            foreach (var connection in list)
            {
                if (connection.IsOpen && (best is null || IsBetter(connection, best))) best = connection;
            }
            return best;
        }

        static bool IsBetter(PeerConnection one, PeerConnection other) =>
            other.IsWorseThan(one) || (!one.IsWorseThan(other) && one.StreamCount > other.StreamCount);
    }

    /// <summary>Returns an open connection to the peer that goes through no relay, if there is one.</summary>
    public PeerConnection? FindDirect(PeerId peer) =>
        To(peer).FirstOrDefault(static connection => connection.IsOpen && !connection.IsRelayed);
}
