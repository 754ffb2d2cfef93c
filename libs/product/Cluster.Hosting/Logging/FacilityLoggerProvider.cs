using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Logging;

/// <summary>Creates loggers whose category is a facility, and which write lines in v1.1.6's format.</summary>
public sealed class FacilityLoggerProvider : ILoggerProvider
{
    private readonly LogLevelSwitch levels;
    private readonly LogOutput output;

    /// <summary>Creates loggers with fixed levels.</summary>
    public FacilityLoggerProvider(LogLevels levels, LogOutput output)
        : this(new LogLevelSwitch(levels), output)
    {
    }

    /// <summary>Creates loggers whose levels can be changed.</summary>
    public FacilityLoggerProvider(LogLevelSwitch levels, LogOutput output)
    {
        ArgumentNullException.ThrowIfNull(levels);
        ArgumentNullException.ThrowIfNull(output);
        this.levels = levels;
        this.output = output;
    }

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName)
    {
        var facility = Facility.FromCategory(categoryName);
        return new FacilityLogger(facility, levels.Get(facility), output);
    }

    /// <summary>The output outlives the loggers: a process logs until its end.</summary>
    public void Dispose()
    {
    }

    private sealed class FacilityLogger(string facility, FacilityLevel level, LogOutput output) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull
            => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel != LogLevel.None && logLevel >= level.Minimum;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            // A caller has cancelled before a busy service could read its request. Errors of handlers do not arrive here as this type.
            if (exception is IOException and not Google.Protobuf.InvalidProtocolBufferException && eventId.Name == "ErrorExecutingServiceMethod")
                logLevel = LogLevel.Debug;
            if (!IsEnabled(logLevel))
                return;
            output.Write(logLevel, facility, LogPlaces.Find(eventId), LogText.Escape(formatter(state, exception), state), Fields(exception, logLevel));
        }

        private IReadOnlyList<KeyValuePair<string, string>> Fields(Exception? exception, LogLevel logLevel)
        {
            if (exception is null)
                return [];
            // An exception in an error is unexpected and may not recur, and its message alone does not say where it came from.
            return logLevel == LogLevel.Error || level.Minimum <= LogLevel.Debug
                ? [KeyValuePair.Create("error", exception.Message), KeyValuePair.Create("stacktrace", exception.ToString())]
                : [KeyValuePair.Create("error", exception.Message)];
        }
    }
}
