namespace Cluster.Model;

/// <summary>The two writes from which the pinset has computed a pin, together with the requests for its CID.</summary>
/// <param name="Own">The administrator's claim, without its placement; null if no administrator has pinned the CID.</param>
/// <param name="Stored">The write that peers of older versions show; null if it is equal to the computed pin.</param>
public sealed record PinBasis(Pin? Own, Pin? Stored);
