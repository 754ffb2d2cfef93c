using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Logging;

/// <summary>The log levels of a process, which can be changed while it runs. Thread-safe.</summary>
/// <param name="levels">The levels at the start.</param>
public sealed class LogLevelSwitch(LogLevels levels)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, FacilityLevel> _facilities = new(StringComparer.Ordinal);
    private LogLevels _levels = levels;

    /// <summary>Sets the levels of all facilities.</summary>
    public void Change(LogLevels levels)
    {
        lock (_lock)
        {
            _levels = levels;
            foreach (var (facility, level) in _facilities)
                level.Minimum = levels.GetLevel(facility);
        }
    }

    internal FacilityLevel Get(string facility)
    {
        lock (_lock)
        {
            if (!_facilities.TryGetValue(facility, out var level))
                _facilities[facility] = level = new FacilityLevel { Minimum = _levels.GetLevel(facility) };
            return level;
        }
    }
}

/// <summary>The current level of one facility.</summary>
internal sealed class FacilityLevel
{
    private volatile int _minimum;

    public LogLevel Minimum
    {
        get => (LogLevel)_minimum;
        set => _minimum = (int)value;
    }
}
