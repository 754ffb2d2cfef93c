using Cluster.Model;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Kinds of changes of a request with an owner.</summary>
public enum OwnedPinChangeKind
{
    Added,
    Removed,
    Failed,
}

/// <summary>A change of a request with an owner. The pin is the owner's view, without allocations.</summary>
public sealed record OwnedPinChange(string Owner, Pin Pin, OwnedPinChangeKind Kind, string Reason);
