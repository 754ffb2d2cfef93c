using Grpc.Core;

namespace Cluster.Consensus.Names;

/// <summary>Describes a failed call to the routing of the IPFS daemon.</summary>
internal static class NameErrors
{
    public static string Describe(Exception error, TimeSpan timeout) => error is RpcException { StatusCode: not StatusCode.Cancelled } rpc
        ? rpc.Status.Detail
        : $"the IPFS daemon did not respond within {timeout.TotalSeconds:0} s";
}
