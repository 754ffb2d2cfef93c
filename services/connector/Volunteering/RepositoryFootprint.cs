using Cluster.Connector.Space;

namespace Cluster.Connector.Volunteering;

/// <summary>
/// Turns the size that Kubo reports for its repository into what the disk loses. Kubo adds up the lengths of its blocks, but each is a file
/// that takes whole units of the file system. The difference is measured in the background. Thread-safe.
/// </summary>
/// <param name="measure">Returns the bytes that the repository takes on its disk. It may block for minutes.</param>
/// <param name="timeProvider">The clock.</param>
/// <param name="logger">Receives the errors of measurements.</param>
internal sealed class RepositoryFootprint(Func<ulong> measure, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>A measurement visits every file, and is followed by a rest of so many times its duration.</summary>
    private const int RestFactor = 20;

    /// <summary>The repository is measured again when it has changed by one part in so many.</summary>
    private const ulong ChangeDivisor = 500;

    private readonly Lock _lock = new();
    private Task<ulong?>? _running;
    private ulong _sizeAtStart;
    private ulong _measuredSize;
    private ulong _overhead;
    private long _restsUntil = long.MinValue;

    /// <summary>Completes when no measurement is running.</summary>
    internal Task WhenIdle
    {
        get
        {
            lock (_lock)
                return _running ?? Task.CompletedTask;
        }
    }

    /// <summary>Returns the bytes on the disk for the size that Kubo reports now.</summary>
    public ulong GetDiskSize(ulong size)
    {
        lock (_lock)
        {
            if (_running is { IsCompleted: true } ended)
            {
                // If the repository has changed meanwhile, this is too little, and the next measurement corrects it.
                _running = null;
                if (ended.GetAwaiter().GetResult() is { } bytes)
                    (_measuredSize, _overhead) = (_sizeAtStart, bytes - Math.Min(bytes, Math.Max(size, _sizeAtStart)));
            }

            var change = Math.Max(size, _measuredSize) - Math.Min(size, _measuredSize);
            if (_running is null && change > _measuredSize / ChangeDivisor && timeProvider.GetTimestamp() >= _restsUntil)
            {
                _sizeAtStart = size;
                _running = Task.Factory.StartNew(Measure, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
            }

            // A collection has taken its part of the overhead with it.
            return size + (size < _measuredSize ? (ulong)((double)_overhead * size / _measuredSize) : _overhead);
        }
    }

    private ulong? Measure()
    {
        var started = timeProvider.GetTimestamp();
        try
        {
            return measure();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or OperationCanceledException)
        {
            SpaceLog.RoomUnknown(logger, error.Message);
            return null;
        }
        finally
        {
            var now = timeProvider.GetTimestamp();
            lock (_lock)
                _restsUntil = now + ((now - started) * RestFactor);
        }
    }
}
