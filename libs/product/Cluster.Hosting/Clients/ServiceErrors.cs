using Cluster.Contracts;
using Cluster.Model;
using Grpc.Core;
using Ipld;

namespace Cluster.Hosting.Clients;

/// <summary>The errors of calls between services that more than one service creates or describes.</summary>
public static class ServiceErrors
{
    /// <summary>Returns whether the service could not be reached, in contrast to an error that it returned.</summary>
    public static bool IsConnectionError(RpcException error) =>
        error.Status.DebugException is HttpRequestException or IOException or System.Net.Sockets.SocketException
        || (error.StatusCode == StatusCode.Unavailable && error.Status.DebugException is not null);

    /// <summary>Returns the text of an error for a client.</summary>
    public static string Describe(RpcException error) =>
        IsConnectionError(error) ? $"a service of this peer is unavailable, try again: {error.Status.Detail}"
        : error.Status.Detail.Length > 0 ? error.Status.Detail
        : error.StatusCode.ToString();

    /// <summary>Returns the error of a call that has reached its time limit.</summary>
    public static RpcException DeadlineExceeded(string name, TimeSpan limit) =>
        new(new Status(StatusCode.DeadlineExceeded, $"{name}: no response within {limit.TotalSeconds} s"));

    /// <summary>Returns the error by which clients recognize a CID that is not in the pinset.</summary>
    /// <param name="otherVersion">The other version of the CID, if that has a pin.</param>
    public static RpcException NotPinned(Cid? otherVersion = null)
    {
        var advice = otherVersion is { } other ? $": the same content is pinned as {other}, so use that CID" : "";
        return new Status(StatusCode.NotFound, PinValidation.NotInPinset + advice).ToException(ErrorCause.NotPinned);
    }
}
