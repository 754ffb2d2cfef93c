namespace Cluster.Pinset.SystemRecords;

/// <summary>A part of the <see cref="ListIndex"/>.</summary>
/// <param name="Owner">The user whose requests it has; empty for all requests and the pins without one.</param>
/// <param name="IsInPinset">Whether it has the entries whose content is in the pinset, or the others.</param>
public readonly record struct ListScope(string Owner, bool IsInPinset);
