using System.Text;
using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;
using Ipld;
using Libp2p;

namespace Cluster.Hosting.PublicApi;

/// <summary>Converts between the text fields of the public API and the binary ones of the services.</summary>
public static class ApiFields
{
    public static ByteString ParseCid(string text, string field) =>
        Cid.TryParse(text, out var cid, out var error) ? cid.ToByteString() : throw ApiStatus.InvalidArgument(field, $"not a CID: {error}");

    public static ByteString ParsePeer(string text, string field) => PeerId.TryParse(text, out var peer, out var error)
        ? peer.ToByteString()
        : throw ApiStatus.InvalidArgument(field, $"not a peer ID: {error}");

    public static string FormatCid(ByteString cid) => cid.IsEmpty ? "" : cid.ToCid().ToString();

    public static string FormatPeer(ByteString peer) => peer.IsEmpty ? "" : Encoding.ASCII.GetString(PeerIdTextCache.GetText(peer.Span));
}
