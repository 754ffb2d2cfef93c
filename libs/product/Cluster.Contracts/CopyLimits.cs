using Grpc.Core;

namespace Cluster.Contracts;

/// <summary>Limits of the calls in <c>copies.proto</c>.</summary>
public static class CopyLimits
{
    /// <summary>Maximum number of CIDs in a request.</summary>
    public const int MaxCids = 256;

    /// <summary>The time for which a holder relies on the proof that a request has never had a copy.</summary>
    public static readonly TimeSpan FirstFetchProofLife = TimeSpan.FromMinutes(1);

    /// <summary>Rejects a request with too many CIDs.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT.</exception>
    public static void ThrowIfTooMany(int cids)
    {
        if (cids > MaxCids)
            throw new RpcException(new Status(StatusCode.InvalidArgument, $"the request has {cids} CIDs; send at most {MaxCids}"));
    }
}
