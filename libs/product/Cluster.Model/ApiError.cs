namespace Cluster.Model;

/// <summary>
/// The body of every error response of the REST API. Clients read the HTTP status from <paramref name="Code"/>, so it is never 0.
/// </summary>
public sealed record ApiError(int Code, string Message);
