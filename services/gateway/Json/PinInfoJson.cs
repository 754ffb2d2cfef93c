using System.Buffers;
using Cluster.Contracts.V1;
using Cluster.Model;
using GlobalPinInfo = Cluster.Contracts.V1.GlobalPinInfo;
using PinInfo = Cluster.Contracts.V1.PinInfo;

namespace Cluster.Gateway.Json;

/// <summary>Writes statuses directly from messages: lists contain hundreds of thousands.</summary>
public static class PinInfoJson
{
    private const int MaxLinearSearchPeers = 64;

    /// <summary>
    /// Writes the status of a CID. If the CID is not in the pinset, its origins are <c>null</c>. Its allocations never are, as they sometimes are in
    /// v1.1.6: clients expect a list.
    /// </summary>
    public static void Write(IBufferWriter<byte> output, GlobalPinInfo info)
    {
        ArgumentNullException.ThrowIfNull(info);
        var json = new GoJsonWriter(output);
        json.Raw("{\"cid\":"u8);
        json.Cid(info.Cid.Span);
        json.Raw(",\"name\":"u8);
        json.String(info.Name);
        json.Raw(",\"allocations\":"u8);
        JsonFields.Peers(ref json, info.Allocations);
        json.Raw(",\"origins\":"u8);
        if (info.InPinset) JsonFields.Addresses(ref json, info.Origins);
        else json.Null();
        json.Raw(",\"created\":"u8);
        JsonFields.LocalTime(ref json, info.Created);
        json.Raw(",\"metadata\":"u8);
        JsonFields.Metadata(ref json, info.Metadata, nullWhenEmpty: true);
        json.Raw(",\"peer_map\":"u8);
        Peers(ref json, info);
        json.Raw((byte)'}');
        json.Flush();
    }

    private static void Peers(ref GoJsonWriter json, GlobalPinInfo info)
    {
        int count = info.Peers.Count;
        if (count == 0)
        {
            json.Null();
            return;
        }

        Span<int> order = count <= MaxLinearSearchPeers ? stackalloc int[count] : new int[count];
        if (count > 1) JsonFields.SortByPeer(order, i => info.Peers[i].Peer);
        else order[0] = 0;
        for (int i = 0; i < count; i++)
        {
            PinInfo peer = info.Peers[order[i]];
            json.Raw(i == 0 ? (byte)'{' : (byte)',');
            json.PeerId(peer.Peer.Span);
            json.Raw(":{\"peername\":"u8);
            json.String(peer.PeerName);
            if (peer.IpfsPeerId.Length > 0)
            {
                json.Raw(",\"ipfs_peer_id\":"u8);
                json.String(peer.IpfsPeerId);
            }

            if (peer.IpfsPeerAddresses.Count > 0)
            {
                json.Raw(",\"ipfs_peer_addresses\":"u8);
                JsonFields.Strings(ref json, peer.IpfsPeerAddresses);
            }

            json.Raw(",\"status\":"u8);
            json.String(((Model.TrackerStatus)(int)peer.Status).ToText());
            json.Raw(",\"timestamp\":"u8);
            JsonFields.LocalTime(ref json, peer.Timestamp);
            json.Raw(",\"error\":"u8);
            json.String(peer.Error);
            json.Raw(",\"attempt_count\":"u8);
            json.Number(peer.AttemptCount);
            json.Raw(",\"priority_pin\":"u8);
            json.Boolean(peer.PriorityPin);
            if (peer.FetchRoute is FetchRoute.Reconnect or FetchRoute.Cluster)
            {
                json.Raw(",\"fetch_route\":"u8);
                json.String(peer.FetchRoute == FetchRoute.Cluster ? "cluster" : "reconnect");
            }

            json.Raw((byte)'}');
        }

        json.Raw((byte)'}');
    }
}
