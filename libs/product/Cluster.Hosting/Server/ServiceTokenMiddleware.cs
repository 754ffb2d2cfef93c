using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace Cluster.Hosting.Server;

/// <summary>Refuses calls over TCP that do not carry the token, but for health checks, which orchestrators make without one.</summary>
internal static class ServiceTokenMiddleware
{
    public static Task InvokeAsync(HttpContext http, ServiceToken token, RequestDelegate next)
    {
        var isUnixSocket = http.Connection.LocalIpAddress is null;
        if (isUnixSocket || http.Request.Path.StartsWithSegments("/grpc.health.v1.Health", StringComparison.Ordinal) || token.Matches(http.Request.Headers.Authorization))
            return next(http);
        // A trailers-only response, as gRPC has it: HTTP 200 with the status in the headers.
        http.Response.StatusCode = StatusCodes.Status200OK;
        http.Response.ContentType = "application/grpc";
        http.Response.Headers["grpc-status"] = ((int)StatusCode.Unauthenticated).ToString(System.Globalization.CultureInfo.InvariantCulture);
        http.Response.Headers["grpc-message"] = "the call carries no valid token of this peer: "
            + "send \"authorization: Bearer TOKEN\" with the token that \"ipfs-cluster-service service-token\" prints";
        return http.Response.CompleteAsync();
    }
}
