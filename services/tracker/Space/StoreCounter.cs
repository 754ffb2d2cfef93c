using Cluster.Hosting.Stores;
using Cluster.Hosting.Workers;

namespace Cluster.Tracker.Space;

/// <summary>
/// Keeps one counter in the records, beside the blocks and beside Kubo's list of pins, and raises it whenever the copies have changed.
/// A snapshot has the right mark, so only this counter tells it from the present state. Thread-safe.
/// </summary>
public sealed class StoreCounter(PinTracker tracker, SpaceUseList spaceUses, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>Each step syncs several files, so the steps take at most one part in so many of a disk's time.</summary>
    private static readonly WorkRest Rest = new(50) { Min = TimeSpan.FromSeconds(1), Max = TimeSpan.FromSeconds(30) };

    private readonly Lock _lock = new();
    private readonly IStoreCounters? _counters = tracker.Settings.StoreCounters;

    /// <summary>The last counters that did not match. A disk that takes no new ones must not void the hashes again and again.</summary>
    private StoreCounts? _handled;

    /// <summary>Raised when a mismatch has been stored.</summary>
    public event Action? MismatchFound;

    /// <summary>Compares the counters, and stores what follows from a mismatch. Returns false if there are none to compare.</summary>
    /// <exception cref="IOException">A counter cannot be read.</exception>
    public bool Compare()
    {
        lock (_lock)
        {
            if (_counters?.Read() is not { } found)
                return false;
            var mismatch = CounterRule.Judge(found, spaceUses.Record);
            if (mismatch == StoreMismatch.None || found == _handled)
                return true;

            // The hashes go first, so that a crash in between only repeats this step.
            tracker.ForgetStore();
            spaceUses.Update(record => CounterRule.Accept(found, mismatch, record));
            _handled = found;
            SpaceLog.StoreMismatch(logger, Describe(mismatch));
            MismatchFound?.Invoke();
            return true;
        }
    }

    /// <summary>Raises the counter at the start and after each change of the copies, until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (_counters is null)
            await Task.Delay(Timeout.InfiniteTimeSpan, timeProvider, cancellationToken);
        while (true)
        {
            var began = timeProvider.GetTimestamp();
            var isDone = TryAdvance();
            await Task.Delay(isDone ? Rest.After(timeProvider.GetElapsedTime(began)) : Rest.Max, timeProvider, cancellationToken);
            if (isDone)
                await tracker.CopiesChanged.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Counts the changes that are still waiting for the end of a rest.</summary>
    public void Stop()
    {
        if (tracker.CopiesChanged.TryReset())
            TryAdvance();
    }

    private static string Describe(StoreMismatch mismatch) => mismatch switch
    {
        _ when mismatch.HasFlag(StoreMismatch.NewerBlocks | StoreMismatch.OlderBlocks) => "the counter of Kubo's blocks is damaged",
        _ when mismatch.HasFlag(StoreMismatch.NewerBlocks) => "Kubo's blocks are newer than this peer's records",
        _ when mismatch.HasFlag(StoreMismatch.OlderBlocks) => "Kubo's blocks are older than this peer's records",
        _ when mismatch.HasFlag(StoreMismatch.OlderPins) => "Kubo's list of pins is older than its blocks",
        _ => "Kubo's list of pins is newer than its blocks",
    };

    /// <summary>Returns false if the step has to be repeated.</summary>
    private bool TryAdvance()
    {
        try
        {
            lock (_lock)
            {
                if (!Compare())
                    return true;
                var count = spaceUses.Record.BegunCount + 1;
                spaceUses.Update(record => record.BegunCount = count);

                // Without the sync, a power cut would leave the blocks newer than the records.
                if (!tracker.TrySync())
                    return false;
                _counters!.Write(count);
                spaceUses.Update(record => record.WrittenCount = count);
                _handled = null;
                return true;
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            SpaceLog.CounterFailed(logger, error.Message);
            return false;
        }
    }
}
