using Grpc.Core;

namespace Cluster.Contracts;

/// <summary>Creates the error for a message that does not represent a value of the model.</summary>
internal static class InvalidArgument
{
    /// <summary>Returns an error that a server can throw from a call: the client receives the status and the text.</summary>
    internal static RpcException Error(string text) => new(new Status(StatusCode.InvalidArgument, text));
}
