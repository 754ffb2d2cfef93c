using System.Buffers;
using Cluster.Contracts;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Model;
using Grpc.Core;

namespace Cluster.Gateway.Rest;

/// <summary>Converts errors of the services to HTTP responses.</summary>
public sealed class RestErrors : ApiErrors
{
    /// <summary>Text by which clients recognise a CID that is not in the pinset.</summary>
    public const string NotPinned = "pin is not part of the pinset";

    /// <summary>Maps the error of a service to 404 if the CID is not in the pinset, to 403 for a denial, otherwise to 500.</summary>
    public override (int Status, string Message)? Map(Exception exception) =>
        exception is RpcException error ? (error.Status.Detail.StartsWith(NotPinned, StringComparison.Ordinal) ? 404 : Denials.IsDenial(error.Status) ? 403 : 500, MessageFor(error)) : null;

    /// <inheritdoc/>
    public override void Write(IBufferWriter<byte> output, int status, string message) => ApiJsonWriter.WriteError(output, status, message);

    /// <summary>Returns the error text for the client.</summary>
    public static string MessageFor(RpcException error)
    {
        ArgumentNullException.ThrowIfNull(error);
        if (ServiceClients.IsConnectionError(error)) return $"a service of this peer is unavailable, try again: {error.Status.Detail}";
        return error.Status.Detail.Length > 0 ? error.Status.Detail : error.StatusCode.ToString();
    }
}
