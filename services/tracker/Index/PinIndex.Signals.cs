using Cluster.Hosting.Workers;
using Cluster.Tracker.Operations;

namespace Cluster.Tracker.Index;

public sealed partial class PinIndex
{
    /// <summary>Set when the blocks or the pins of the IPFS daemon may have changed. A scrub alone does not set it.</summary>
    public Signal CopiesChanged { get; } = new();

    /// <summary>Set when a copy that has moved away turns out to have no pin.</summary>
    public Signal PinLost { get; } = new();

    /// <summary>Makes all commits so far outlast a power cut; for any thread.</summary>
    public void Sync() => _database.Sync();

    private void SetSignals(TrackedPin? before, TrackedPin? after)
    {
        var concernsOthers = before is null or { State: TrackedPinState.Remote or TrackedPinState.Sharded }
            && after is null or { State: TrackedPinState.Remote or TrackedPinState.Sharded };
        if (!concernsOthers && (before?.State != after?.State || before?.IsDamaged != after?.IsDamaged || before?.Spare != after?.Spare))
            CopiesChanged.Set();
        if (after is { State: TrackedPinState.Retained, MayBeLost: true } && before?.State != TrackedPinState.Retained)
            PinLost.Set();
    }
}
