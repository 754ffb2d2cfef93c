using Cluster.Contracts;
using KuboRpc;

namespace Cluster.IpfsUploads;

/// <summary>Gives the errors of the IPFS daemon their causes, for every service that calls it.</summary>
public static class KuboCauses
{
    /// <summary>Returns the cause that clients get for an error of the IPFS daemon; none for any other exception.</summary>
    public static ErrorCause Get(Exception error) => error switch
    {
        KuboUnreachableException => ErrorCause.IpfsUnreachable,
        KuboException { Cause: KuboErrorCause.PathNotFound } => ErrorCause.PathNotFound,
        KuboException { Cause: KuboErrorCause.IsDirectory } => ErrorCause.IsDirectory,
        KuboException { Cause: KuboErrorCause.DiskFull } => ErrorCause.DiskFull,
        InvalidKuboResponseException { Cause: KuboErrorCause.HashMismatch } => ErrorCause.CopyNotHealed,
        _ => ErrorCause.Unspecified,
    };
}
