namespace Cluster.Consensus.Pinning;

/// <summary>The other parties that keep a content after an administrator's claim has ended.</summary>
/// <param name="Owners">The first users among them.</param>
/// <param name="Sites">The first sites among them. If both lists are empty, the requests have no owner.</param>
public sealed record RemainingClaims(IReadOnlyList<string> Owners, IReadOnlyList<string> Sites);
