using System.Buffers;
using Cluster.Contracts;
using Cluster.Gateway.Http;
using Cluster.Hosting.Clients;
using Cluster.Model;
using Grpc.Core;

namespace Cluster.Gateway.Rest;

/// <summary>Converts errors of the services to HTTP responses.</summary>
public sealed class RestErrors : ApiErrors
{
    /// <inheritdoc/>
    public override (int Status, string Message)? Map(Exception exception) =>
        exception is RpcException error ? (GetStatus(error), MessageFor(error)) : null;

    /// <inheritdoc/>
    public override ValueTask SendAsync(RequestContext context, int status, string message)
    {
        ArgumentNullException.ThrowIfNull(context);
        return context.SendErrorAsync(AsksForTooManyCopies(context, context.Cause) ? 409 : status, message);
    }

    /// <inheritdoc/>
    public override void Write(IBufferWriter<byte> output, int status, string message) => ApiJsonWriter.WriteError(output, status, message);

    /// <summary>Returns the error text for the client.</summary>
    public static string MessageFor(RpcException error) => ServiceErrors.Describe(error);

    /// <summary>Returns the status for the error of a service in a request.</summary>
    internal static int GetStatus(RequestContext context, RpcException error) =>
        AsksForTooManyCopies(context, error.GetCause()) ? 409 : GetStatus(error);

    // Clients take a 404 for "not pinned", so a path that leads nowhere is a 400.
    private static int GetStatus(RpcException error) => error.StatusCode switch
    {
        _ when error.GetCause() == ErrorCause.NotPinned => 404,
        _ when error.GetCause().IsDenial() => 403,
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition or StatusCode.OutOfRange or StatusCode.NotFound => 400,
        _ => 500,
    };

    /// <summary>A lack of peers is the client's mistake only if it has chosen the number or the places of the copies.</summary>
    private static bool AsksForTooManyCopies(RequestContext context, ErrorCause cause) =>
        cause == ErrorCause.PlacementRule
        || (cause == ErrorCause.NotEnoughPeers
            && (context.Query.Get("replication") is not ("" or "0") || context.Query.Get("replication-min") is not ("" or "0")));
}
