using Cluster.Consensus.Census;
using Cluster.Contracts;

namespace Cluster.Consensus.Events;

/// <summary>The last thing that events have said of a pin's copies. The numbers are stored.</summary>
internal enum CopyPhase : byte
{
    Replicated = 0,
    Waiting = 1,
    Failed = 2,
    Degraded = 3,
}

/// <summary>Decides which event a count of copies causes. Retries of a failing copy cause no further ones.</summary>
internal static class CopyPhaseRule
{
    /// <summary>Returns the next phase, and the type of the event if there is one.</summary>
    public static (CopyPhase Phase, string? Type) Advance(CopyPhase phase, PinCensus pin)
    {
        if (pin.Count.Good >= pin.Count.Needed)
            return (CopyPhase.Replicated, phase == CopyPhase.Replicated ? null : EventTypes.PinReplicated);

        // A peer that lags may well have its copy, and one that fetches may make up for a faulty one.
        var hoped = pin.Count.Good + Count(CopyState.Unknown);
        if (phase is CopyPhase.Failed or CopyPhase.Degraded || hoped >= pin.Count.Needed)
            return (phase, null);
        if (hoped + Count(CopyState.Waiting) >= pin.Count.Needed && (phase == CopyPhase.Waiting || !pin.Count.HasFault))
            return (CopyPhase.Waiting, null);
        return phase == CopyPhase.Waiting && Count(CopyState.Failed) > 0
            ? (CopyPhase.Failed, EventTypes.PinFailed)
            : (CopyPhase.Degraded, EventTypes.PinDegraded);

        int Count(CopyState state) => pin.Copies.Count(copy => copy.State == state);
    }
}
