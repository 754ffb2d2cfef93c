namespace Cluster.Tracker.Operations;

/// <summary>
/// Places beyond <c>concurrent_pins</c> for content that the IPFS daemon has, which it pins faster in large batches. Each batched pin
/// adds a place, so no more pins are tried in vain than have succeeded. Not thread-safe.
/// </summary>
internal sealed class BatchWindow
{
    internal const int MaxRunningPins = 100;

    private int _places;

    /// <summary>Returns the number of pins that may run.</summary>
    public int GetLimit(int concurrentPins) => Math.Max(concurrentPins, Math.Min(concurrentPins + _places, MaxRunningPins));

    public void Widen() => _places = Math.Min(_places + 1, MaxRunningPins);

    /// <summary>Removes all places. The running pins cannot add any, so the next pin gets one in which it may fetch.</summary>
    public void Close(int runningPins) => _places = -runningPins;
}
