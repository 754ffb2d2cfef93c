using Cluster.Hosting.Clocks;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Pinning;

/// <summary>Logs a jump of the clock, asks the other members to confirm it, and records the time for the next start.</summary>
public sealed partial class ClockJumpWorker(ClockGuard guard, MajorityClock members, TimeProvider timeProvider, ILogger logger) : IWorker
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SaveInterval = TimeSpan.FromMinutes(10);

    private TimeSpan _jump;
    private long? _savedAt;

    public string Name => "clock-watcher";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (guard.Read().Jump != TimeSpan.Zero && await members.IsConfirmedAsync(cancellationToken))
            guard.Confirm();
        var record = guard.Read();
        var hasChanged = record.Jump != _jump;
        _jump = record.Jump;
        if (hasChanged && PeerNotices.DescribeClock(record) is { } finding)
            Jumped(logger, finding.Description, finding.Cure);
        else if (hasChanged)
            Accepted(logger);
        if (hasChanged || _savedAt is not { } savedAt || timeProvider.GetElapsedTime(savedAt) >= SaveInterval)
        {
            guard.Flush();
            _savedAt = timeProvider.GetTimestamp();
        }

        return Pace.After(Interval);
    }

    [LoggerMessage(9651, LogLevel.Warning, "{Description} {Cure}")]
    private static partial void Jumped(ILogger logger, string description, string cure);

    [LoggerMessage(9652, LogLevel.Information, "the clock is no longer in doubt, and expiry follows it again")]
    private static partial void Accepted(ILogger logger);
}
