using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.WebConsole;

internal static partial class ConsoleLog
{
    [LoggerMessage(5320, LogLevel.Information, "Web console: {Url}")]
    public static partial void Serving(ILogger logger, string url);
}
