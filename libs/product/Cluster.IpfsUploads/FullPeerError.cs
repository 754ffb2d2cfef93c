using Cluster.Contracts;
using Grpc.Core;
using KuboRpc;
using static System.FormattableString;

namespace Cluster.IpfsUploads;

/// <summary>The error with which a full peer rejects an upload.</summary>
public static class FullPeerError
{
    /// <summary>Returns the error for a peer and the size of its repository.</summary>
    public static RpcException Create(string peerName, RepoStat stat) => new Status(
        StatusCode.ResourceExhausted, $"peer \"{peerName}\" is full: {Describe(stat)}").ToException(ErrorCause.PeerFull);

    private static string Describe(RepoStat stat) => stat.IsLimitedByDisk
        ? "the disk of its IPFS daemon has run out of space or inodes. Free space with \"ipfs-cluster-ctl ipfs gc\", or enlarge the disk"
        : $"its IPFS daemon uses {Format(stat.RepoSize)} and may use {Format(stat.StorageMax)}. "
            + "Free space with \"ipfs-cluster-ctl ipfs gc\", or raise its Datastore.StorageMax";

    private static string Format(ulong bytes) => bytes switch
    {
        >= 1_000_000_000 => Invariant($"{bytes / 1e9:0.#} GB"),
        >= 1_000_000 => Invariant($"{bytes / 1e6:0.#} MB"),
        _ => Invariant($"{bytes / 1e3:0.#} kB"),
    };
}
