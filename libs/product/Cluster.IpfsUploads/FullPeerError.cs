using Cluster.Contracts;
using Grpc.Core;
using KuboRpc;
using static System.FormattableString;

namespace Cluster.IpfsUploads;

/// <summary>The error with which a peer that offers no room rejects an upload.</summary>
public static class FullPeerError
{
    /// <summary>Returns the error for a peer and the size of its repository.</summary>
    /// <param name="peerName">The name of the peer.</param>
    /// <param name="stat">The size of its repository.</param>
    /// <param name="obstacle">What keeps it from freeing space, with the cure; null if a garbage collection would help.</param>
    public static RpcException Create(string peerName, RepoStat stat, string? obstacle = null)
    {
        var state = stat.StoreError is { } error ? $"cannot store anything: {error}" : $"is full: {Describe(stat, obstacle)}";
        return new Status(StatusCode.ResourceExhausted, $"peer \"{peerName}\" {state}").ToException(ErrorCause.PeerFull);
    }

    private static string Describe(RepoStat stat, string? obstacle)
    {
        var cure = obstacle is null
            ? "Free space with \"ipfs-cluster-ctl ipfs gc\", or"
            : $"It cannot free space, because {obstacle}. You can also";
        return stat.IsLimitedByDisk
            ? $"the disk of its IPFS daemon has run out of space or inodes. {cure} enlarge the disk"
            : $"its IPFS daemon uses {Format(stat.RepoSize)} and may use {Format(stat.StorageMax)}. {cure} raise its Datastore.StorageMax";
    }

    private static string Format(ulong bytes) => bytes switch
    {
        >= 1_000_000_000 => Invariant($"{bytes / 1e9:0.#} GB"),
        >= 1_000_000 => Invariant($"{bytes / 1e6:0.#} MB"),
        _ => Invariant($"{bytes / 1e3:0.#} kB"),
    };
}
