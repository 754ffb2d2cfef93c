using Cluster.Model.PinningService;

namespace Cluster.Consensus.Pinning;

/// <summary>The charge for uploaded content that shares blocks with other content. It applies if the content is new to its owner.</summary>
/// <param name="EstimatedBytes">An upper bound of its size, which counts until a holder has measured it.</param>
/// <param name="Lineage">The contents with which it shares its charge; null if it costs its whole size.</param>
/// <param name="Growth">The bytes by which the owner's usage will have grown when the upload has ended.</param>
public sealed record DeltaCharge(long EstimatedBytes, Lineage? Lineage, long Growth);
