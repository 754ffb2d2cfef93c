using Ipld;

namespace Cluster.Tracker.Operations;

/// <summary>
/// Brings forward the retries that were planned while the clock was ahead. It walks the failed items after each start of the tracker and
/// whenever the clock is set back. It shortens no grace. Not thread-safe.
/// </summary>
internal sealed class RetryLimiter(IPinIndex index, TrackerOptions settings)
{
    private const int RowsPerStep = 2000;

    private static readonly TrackedPinState[] RetriedStates =
    [
        TrackedPinState.UnexpectedlyUnpinned, TrackedPinState.PinError, TrackedPinState.UnpinError, TrackedPinState.Retained,
        TrackedPinState.Remote, TrackedPinState.PinQueued,
    ];

    private int _state;
    private Cid? _after;

    public void Restart() => (_state, _after) = (0, null);

    public void Step(DateTimeOffset now)
    {
        for (var left = RowsPerStep; left > 0 && _state < RetriedStates.Length;)
        {
            var page = index.Page(RetriedStates[_state], _after, left);
            foreach (var listed in page)
            {
                if (index.TryGet(listed.Cid, out var pin) && pin.State == listed.State && pin.RetryAt - now > GetLongestDelay(pin))
                    index.Replace(pin, pin with { RetryAt = now });
            }

            left -= page.Count;
            (_state, _after) = left == 0 ? (_state, page[^1].Cid) : (_state + 1, default(Cid?));
        }
    }

    private TimeSpan GetLongestDelay(TrackedPin pin) =>
        new[] { settings.SearchBackoff(pin.Attempts), settings.LostPinDelay, settings.UnavailableRetryDelay }.Max()
        + settings.ClockTolerance;
}
