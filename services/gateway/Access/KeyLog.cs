using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Access;

/// <summary>Log messages of the access to the APIs.</summary>
internal static partial class KeyLog
{
    [LoggerMessage(3060, LogLevel.Information, "could not read the keys from consensus, retrying: {Reason}")]
    internal static partial void Unavailable(ILogger logger, string reason);

    [LoggerMessage(3061, LogLevel.Warning, "{Apis}. Set basic_auth_credentials there too, remove the section, or create a key")]
    internal static partial void PartlyOpen(ILogger logger, string apis);

    [LoggerMessage(3062, LogLevel.Information, "could not record the last use of {Count} keys: {Reason}")]
    internal static partial void UsesNotReported(ILogger logger, int count, string reason);

    [LoggerMessage(5540, LogLevel.Error,
        "api.content.access is keys, but the cluster has no keys, so the content gateway refuses every pin. Create one with 'keys create'")]
    internal static partial void NoKeysForContent(ILogger logger);
}
