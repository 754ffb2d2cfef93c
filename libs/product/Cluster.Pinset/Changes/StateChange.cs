using Cluster.Pinset.Records;

namespace Cluster.Pinset.Changes;

/// <summary>Kinds of changes of a pin.</summary>
public enum ChangeKind : byte
{
    /// <summary>Added, or replaced.</summary>
    Put = 1,

    /// <summary>Taken out.</summary>
    Removed = 2,
}

/// <summary>One change of the state.</summary>
/// <param name="Sequence">Its number; grows by one with each change.</param>
/// <param name="Kind">What happened.</param>
/// <param name="Record">The pin as it is, or as it was when it was removed; see <see cref="Records.PinRecord"/>.</param>
public readonly record struct StateChange(ulong Sequence, ChangeKind Kind, ReadOnlyMemory<byte> Record)
{
    /// <summary>Whether a put has dropped a holder of the earlier record. Only the recent changes in memory have this value.</summary>
    public bool DropsHolder { get; init; }

    /// <summary>Whether a put names a holder that the earlier record lacked. Like <see cref="DropsHolder"/>, it is not stored.</summary>
    public bool AddsHolder { get; init; }
}
