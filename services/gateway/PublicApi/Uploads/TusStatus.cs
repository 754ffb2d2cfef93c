using Cluster.Contracts;
using Cluster.Hosting.PublicApi;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Uploads;

/// <summary>Chooses the statuses of errors so that the usual tus clients keep their upload while a condition passes. No I/O.</summary>
internal static class TusStatus
{
    /// <summary>The only status after which every client repeats every request.</summary>
    private const int Locked = 423;

    public static int FromError(RpcException error) => error.GetCause() switch
    {
        ErrorCause.OffsetMismatch or ErrorCause.BlocksMissing => 409,
        ErrorCause.PeerFull or ErrorCause.DiskFull => 507,
        ErrorCause.RequestTooLarge => 413,
        _ => error.StatusCode is StatusCode.Aborted or StatusCode.ResourceExhausted ? 503 : ApiStatus.ToHttp(error),
    };

    /// <summary>
    /// Returns the status that is sent. tus-js-client begins a new upload after any other failure of HEAD, and gives up after 429. The Java
    /// client also gives up after 409, so that is left for the case for which tus prescribes it: a request that begins at a wrong offset.
    /// </summary>
    public static int Choose(string method, int status, bool hasReadBody) => status switch
    {
        429 => Locked,
        409 when method == "HEAD" || hasReadBody => Locked,
        408 or 499 => Locked,
        >= 500 when method == "HEAD" => Locked,
        _ => status,
    };
}
