using Cluster.Contracts;
using Cluster.Model;

namespace Cluster.RestClient;

/// <summary>Thrown when a request fails. The code is that of the peer's error, or 0 if there was no response.</summary>
public sealed class ClusterApiException : Exception, IHasErrorCause
{
    public ClusterApiException(ApiError error)
        : base(error?.Message) => Error = error!;

    public ClusterApiException(ApiError error, Exception innerException)
        : base(error?.Message, innerException) => Error = error!;

    public ClusterApiException()
        : this(new ApiError(0, string.Empty))
    {
    }

    public ClusterApiException(string message)
        : this(new ApiError(0, message))
    {
    }

    public ClusterApiException(string message, Exception innerException)
        : this(new ApiError(0, message), innerException)
    {
    }

    public ApiError Error { get; }

    /// <summary>The cause of the peer's error.</summary>
    public ErrorCause Cause { get; init; }

    /// <summary>The reason why no peer has responded.</summary>
    public RequestFailure Failure { get; init; }
}

/// <summary>Something about this request is wrong before it is sent; the text is for the user.</summary>
public sealed class InvalidRequestException : Exception
{
    public InvalidRequestException(string message)
        : base(message)
    {
    }

    public InvalidRequestException()
    {
    }

    public InvalidRequestException(string message, Exception innerException)
        : base(message, innerException)
    {
    }
}
