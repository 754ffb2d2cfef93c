using System.Net;
using System.Net.Sockets;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>The address of a member is its peer id: libp2p knows where to find it. The Raft library derives the member's id from <see cref="Serialize"/>.</summary>
internal sealed class RaftEndPoint(PeerId peer) : EndPoint, IEquatable<RaftEndPoint>
{
    internal PeerId Peer { get; } = peer;

    public override AddressFamily AddressFamily => AddressFamily.Unspecified;

    public override SocketAddress Serialize()
    {
        var id = Peer.Bytes;
        var address = new SocketAddress(AddressFamily.Unspecified, id.Length + 2);
        for (var i = 0; i < id.Length; i++)
            address[i + 2] = id[i];
        return address;
    }

    public bool Equals(RaftEndPoint? other) => other is not null && other.Peer == Peer;

    public override bool Equals(object? obj) => Equals(obj as RaftEndPoint);

    public override int GetHashCode() => Peer.GetHashCode();

    public override string ToString() => Peer.ToString();
}
