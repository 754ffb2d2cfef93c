using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting;

/// <summary>
/// Assertions that stay in a release. They do not throw, because a stored state that is wrong would end the process after every start.
/// </summary>
public static partial class Invariant
{
    /// <summary>The ID of the log event of a violation.</summary>
    public const int EventId = 9700;

    /// <summary>Returns the condition, and logs a violation. The caller must then do what is safe, such as keeping a copy.</summary>
    /// <param name="condition">Whether the invariant holds.</param>
    /// <param name="statement">The invariant as a sentence.</param>
    /// <param name="subject">What it was checked for, such as a CID.</param>
    /// <param name="logger">Receives the violation.</param>
    public static bool Holds<T>(bool condition, [ConstantExpected] string statement, T subject, ILogger logger)
    {
        if (!condition)
            LogViolation(logger, subject, statement);
        return condition;
    }

    [LoggerMessage(EventId, LogLevel.Error, "an invariant does not hold for {Subject}: {Statement}; this is a bug, please report it")]
    private static partial void LogViolation(ILogger logger, object? subject, string statement);
}
