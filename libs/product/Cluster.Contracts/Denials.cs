namespace Cluster.Contracts;

/// <summary>The texts of a PERMISSION_DENIED about the caller. Clients recognize it by the beginnings, which must stay.</summary>
public static class Denials
{
    /// <summary>Start of the text if the role of the caller does not allow a call.</summary>
    public const string Forbidden = "forbidden: ";

    /// <summary>Start of the text if a call would pass a limit of the caller.</summary>
    public const string QuotaExceeded = "quota exceeded: ";

    /// <summary>End of the text if the limit is one of pins, or one of bytes and the user has no site.</summary>
    public const string BytesAdvice = "remove pins, or ask an administrator for more";
}
