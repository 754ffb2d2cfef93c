using System.Buffers;
using Cluster.Contracts;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Grpc.Core;

namespace Cluster.Gateway.PinningService;

/// <summary>The errors of the Pinning Service API.</summary>
internal sealed class PinningServiceErrors : ApiErrors
{
    public override (int Status, string Message)? Map(Exception exception) => exception switch
    {
        FormatException error => (400, error.Message),
        RpcException error => (GetStatus(error), RestErrors.MessageFor(error)),
        _ => null,
    };

    public override void Write(IBufferWriter<byte> output, int status, string message) =>
        PinningServiceJson.WriteError(output, status, message);

    private static int GetStatus(RpcException error) => error.StatusCode switch
    {
        _ when ServiceClients.IsConnectionError(error) => 503,
        _ when error.GetCause() == ErrorCause.QuotaExceeded => 409,
        _ when error.GetCause().IsDenial() => 403,
        StatusCode.InvalidArgument or StatusCode.FailedPrecondition => 400,
        StatusCode.Unavailable => 503,
        StatusCode.NotFound => 404,
        _ => 500,
    };
}
