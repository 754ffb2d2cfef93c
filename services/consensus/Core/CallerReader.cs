using Cluster.Contracts.V1;
using Cluster.Hosting;
using Grpc.Core;

namespace Cluster.Consensus;

/// <summary>Reads the caller of a gRPC call from the metadata that the gateway sends.</summary>
public static class CallerReader
{
    /// <summary>Returns the authenticated caller; null for an API without credentials.</summary>
    public static Caller? GetCaller(this ServerCallContext context) => CallerHeader.Read(context.RequestHeaders);

    /// <summary>Returns the pins that the caller reaches.</summary>
    public static PinScope GetScope(this ServerCallContext context) => PinScope.FromCaller(context.GetCaller());
}
