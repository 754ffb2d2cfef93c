using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Libp2p;

namespace Cluster.Consensus.Pinning;

/// <summary>A planned pin or unpin, ready for a <see cref="UserWriteBatch"/>.</summary>
/// <param name="Pin">The pin that the caller is shown: as it will be after a pin, and as it was before an unpin.</param>
/// <param name="Operations">The operations to commit.</param>
public readonly record struct PlannedWrite(Pin Pin, StateOperation[] Operations)
{
    /// <summary>The part of a quota that the write takes; null unless it is a pin of a user with the role <c>pin</c>.</summary>
    public QuotaCharge? Charge { get; init; }

    /// <summary>The peers that have received an upload, if a strengthening records them; otherwise null.</summary>
    public IReadOnlyList<PeerId>? Receivers { get; init; }

    /// <summary>The parties for whom the content stays, if an administrator's unpin ends only its own claim; otherwise null.</summary>
    public RemainingClaims? Remaining { get; init; }

    /// <summary>A step that must follow the commit before the write is acknowledged; null if there is none.</summary>
    public Func<CancellationToken, Task>? AfterCommit { get; init; }

    /// <summary>The pin that the caller had of this CID, and what the write does to it; null if there was none.</summary>
    public Contracts.Api.V1.ExistingPin? Existing { get; init; }

    /// <summary>Returns the answer for the caller.</summary>
    public Contracts.V1.Pin ToMessage()
    {
        var pin = Pin.ToMessage();
        pin.Existing = Existing;
        return pin;
    }

    /// <summary>Returns the write with further operations in the same commit.</summary>
    public PlannedWrite Append(params ReadOnlySpan<StateOperation> operations) => this with { Operations = [.. Operations, .. operations] };
}
