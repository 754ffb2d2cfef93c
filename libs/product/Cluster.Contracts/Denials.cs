using Grpc.Core;

namespace Cluster.Contracts;

/// <summary>The texts that begin a PERMISSION_DENIED about the caller. Without them the status is about another peer.</summary>
public static class Denials
{
    /// <summary>Start of the text if the role of the caller does not allow a call.</summary>
    public const string Forbidden = "forbidden: ";

    /// <summary>Start of the text if a call would pass a limit of the caller.</summary>
    public const string QuotaExceeded = "quota exceeded: ";

    /// <summary>End of the text if the limit is one of bytes, against which the versions of a user's sites count too.</summary>
    public const string BytesAdvice = "remove pins, drop old versions if you own a site ('sites drop'), or ask an administrator for more";

    /// <summary>Returns whether a status is a denial of either kind.</summary>
    public static bool IsDenial(Status status) => Is(status, Forbidden) || IsQuotaExceeded(status);

    /// <summary>Returns whether a status is about a limit of the caller.</summary>
    public static bool IsQuotaExceeded(Status status) => Is(status, QuotaExceeded);

    private static bool Is(Status status, string start) =>
        status.StatusCode == StatusCode.PermissionDenied && status.Detail.StartsWith(start, StringComparison.Ordinal);
}
