namespace Cluster.Gateway.Http;

/// <summary>The rejection of a request that passes a limit. <see cref="ApiServer"/> responds to it in the error form of each API.</summary>
internal sealed class LimitException(int status, string message) : Exception(message)
{
    /// <summary>The HTTP status: 413 if the request can never succeed, 503 if it can later.</summary>
    public int Status => status;
}
