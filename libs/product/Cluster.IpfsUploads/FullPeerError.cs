using Grpc.Core;
using KuboRpc;
using static System.FormattableString;

namespace Cluster.IpfsUploads;

/// <summary>The error with which a full peer rejects an upload. Only its text reaches the gateway of another peer.</summary>
public static class FullPeerError
{
    private const string Marker = " is full: its IPFS daemon uses ";

    /// <summary>Returns the error for a peer and the size of its repository.</summary>
    public static RpcException Create(string peerName, RepoStat stat) => new(new Status(
        StatusCode.ResourceExhausted,
        $"peer \"{peerName}\"{Marker}{Format(stat.RepoSize)} and may use {Format(stat.StorageMax)}. "
        + "Free space with \"ipfs-cluster-ctl ipfs gc\", or raise its Datastore.StorageMax"));

    /// <summary>Returns whether the reason for which an upload has failed is this error.</summary>
    public static bool Matches(string reason) => reason.Contains(Marker, StringComparison.Ordinal);

    private static string Format(ulong bytes) => bytes switch
    {
        >= 1_000_000_000 => Invariant($"{bytes / 1e9:0.#} GB"),
        >= 1_000_000 => Invariant($"{bytes / 1e6:0.#} MB"),
        _ => Invariant($"{bytes / 1e3:0.#} kB"),
    };
}
