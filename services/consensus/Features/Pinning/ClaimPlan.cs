using Cluster.Model;
using Cluster.Pinset.Claims;

namespace Cluster.Consensus.Pinning;

/// <summary>An administrator's pin, allocated by metrics alone.</summary>
/// <param name="Claim">The pin to write.</param>
/// <param name="Requests">The requests for its CID.</param>
/// <param name="Lowered">The existing pin if it has more holders, for <see cref="LoweringPlanner"/>; otherwise null.</param>
internal readonly record struct ClaimPlan(Pin Claim, RequestTally Requests, Pin? Lowered)
{
    /// <inheritdoc cref="PlannedWrite.Existing"/>
    public Contracts.Api.V1.ExistingPin? Existing { get; init; }

    /// <inheritdoc cref="Replication.StateOperation.Join"/>
    public ClaimJoin Join { get; init; }

    /// <summary>The pin that the pinset will show. Requests may give it more copies, more depth or a longer life than the claim.</summary>
    public Pin Shown => ClaimRule.Compute(Claim, Claim, Requests);
}
