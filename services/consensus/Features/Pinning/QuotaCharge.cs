using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Pinning;

/// <summary>The effect of one planned request on the quota of its owner.</summary>
/// <param name="User">The owner.</param>
/// <param name="Request">The request.</param>
/// <param name="Replaced">The request that it removes, if any.</param>
/// <param name="Growth">The change of the owner's usage.</param>
/// <param name="IsNewContent">Whether the owner did not keep the content before.</param>
public sealed record QuotaCharge(User User, PinningRequest Request, PinningRequestId? Replaced, OwnerUsage Growth, bool IsNewContent);
