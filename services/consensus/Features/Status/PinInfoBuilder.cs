using Cluster.Consensus.Metrics;
using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Status;

/// <summary>Creates the entries of a global status: from the peers' responses, and for peers without one.</summary>
public sealed class PinInfoBuilder(LocalPeer self, MetricCache metrics, TimeProvider clock)
{
    /// <summary>Creates a global status with the common fields of a peer's response.</summary>
    public static V1.GlobalPinInfo Begin(V1.PinInfo report)
    {
        var global = new V1.GlobalPinInfo
        {
            Cid = report.Cid,
            Name = report.Name,
            Created = report.Created,
            InPinset = report.InPinset,
        };
        global.Allocations.Add(report.Allocations);
        global.Origins.Add(report.Origins);
        global.Metadata.Add(report.Metadata);
        return global;
    }

    /// <summary>Creates a global status of a CID that is not in the pinset; its creation time is now, as in v1.1.6.</summary>
    public V1.GlobalPinInfo CreateUnknown(Cid cid) => new() { Cid = cid.ToByteString(), Created = Now() };

    /// <summary>A peer's report as an entry: without what the global status carries, with the peer's identity.</summary>
    public V1.PinInfo Entry(PeerId peer, V1.PinInfo report)
    {
        report.Cid = ByteString.Empty;
        report.Name = string.Empty;
        report.Allocations.Clear();
        report.Origins.Clear();
        report.Created = null;
        report.Metadata.Clear();
        report.InPinset = false;
        Identify(peer, report);
        return report;
    }

    /// <summary>Creates an entry for a peer that was not asked or did not respond.</summary>
    public V1.PinInfo Create(PeerId peer, V1.TrackerStatus status, string error = "")
    {
        var info = new V1.PinInfo { Status = status, Timestamp = Now(), Error = error };
        Identify(peer, info);
        return info;
    }

    /// <summary>Returns the common fields of a peer's entries: its id, its name, and its IPFS daemon according to the last ping.</summary>
    public V1.PinInfo IdentityOf(PeerId peer)
    {
        var info = new V1.PinInfo();
        Identify(peer, info);
        return info;
    }

    /// <summary>Sets missing identity fields of a response.</summary>
    public void Identify(PeerId peer, V1.PinInfo info)
    {
        if (info.Peer.IsEmpty)
            info.Peer = peer.ToByteString();
        var ping = metrics.PingOf(peer);
        if (info.PeerName.Length == 0)
            info.PeerName = peer == self.Id ? self.Name : ping.PeerName;
        if (info.IpfsPeerId.Length == 0)
            info.IpfsPeerId = ping.IpfsId;
        if (info.IpfsPeerAddresses.Count == 0 && ping.IpfsAddresses.Count > 0 && info.IpfsPeerId == ping.IpfsId)
            info.IpfsPeerAddresses.Add(ping.IpfsAddresses);
    }

    private V1.Time Now() => GoTime.Now(clock).ToMessage()!;
}
