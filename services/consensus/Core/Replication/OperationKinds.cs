using System.Collections.Frozen;

namespace Cluster.Consensus.Replication;

/// <summary>The kinds of operations of a version of this program.</summary>
/// <param name="Understood">The kinds that it carries out.</param>
/// <param name="Assumed">The kinds that work beside every peer, also one that announces none.</param>
public sealed record OperationKinds(FrozenSet<StateOperationKind> Understood, FrozenSet<StateOperationKind> Assumed)
{
    /// <summary>The kinds of this version. The assumed ones are those of the first release: that list never grows.</summary>
    public static OperationKinds Current { get; } = new(
        [.. Enum.GetValues<StateOperationKind>()], [StateOperationKind.Pin, StateOperationKind.Unpin, StateOperationKind.Review]);

    /// <summary>Creates the error that ends every switch over the kind, so that no kind is taken for another.</summary>
    internal static ClusterException CreateUnknownError(StateOperationKind kind) =>
        new(ClusterErrorKind.Unimplemented, $"operation {kind} is not known to this program");
}
