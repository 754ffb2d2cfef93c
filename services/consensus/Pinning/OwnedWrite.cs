using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Pinning;

/// <summary>A planned pin of a user with the role <c>pin</c>.</summary>
/// <param name="User">The user.</param>
/// <param name="Request">Its request.</param>
/// <param name="Pin">The pin as the user sees it.</param>
/// <param name="Replaced">The request that it removes, if any.</param>
/// <param name="Growth">The change of its usage.</param>
/// <param name="IsNewContent">Whether the request did not hold its content before.</param>
/// <param name="Operations">The operations to commit.</param>
public sealed record OwnedWrite(
    User User,
    PinningRequest Request,
    Pin Pin,
    PinningRequestId? Replaced,
    OwnerUsage Growth,
    bool IsNewContent,
    StateOperation[] Operations);
