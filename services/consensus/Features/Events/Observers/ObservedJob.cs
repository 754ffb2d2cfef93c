using System.Text;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Events;

/// <summary>The last thing that events have said of a job. The numbers are stored.</summary>
internal enum JobPhase : byte
{
    Running = 0,
    Ended = 1,

    /// <summary>It has ended, but has left pins without their copies.</summary>
    EndedWithRest = 2,
}

/// <summary>A job that has a row from the event of its start until it has ended and is no longer in force.</summary>
internal sealed record ObservedJob(string Name, PeerId Peer = default, Cid Cid = default)
{
    public const string Drain = "drain";
    public const string Repair = "repair";
    public const string Rebalance = "rebalance";
    public const string Scrub = "scrub";

    public string PeerText => Peer.IsDefined ? Peer.ToString() : string.Empty;

    public string CidText => Cid.IsDefined ? Cid.ToString() : string.Empty;

    public byte[] Key => [.. ObserverKeys.Jobs, .. Encoding.ASCII.GetBytes($"{Name}/{PeerText}/{CidText}")];

    public static ObservedJob? FromStored(ClusterJob job) =>
        job.Type is ClusterJobType.Drain or ClusterJobType.Repair or ClusterJobType.Rebalance
            ? new(job.Type.ToString().ToLowerInvariant(), job.Peer)
            : null;

    public static ObservedJob Parse(byte[] key)
    {
        var parts = Encoding.ASCII.GetString(key).Split('/');
        return new(parts[0], parts[1] is "" ? default : PeerId.Parse(parts[1]), parts[2] is "" ? default : Cid.Parse(parts[2]));
    }

    /// <summary>Returns null if the job has no row.</summary>
    public JobPhase? ReadPhase(Database database) => database.GetBytes(Key) is [var phase] ? (JobPhase)phase : null;
}
