using Cluster.Consensus.Replication;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Keeps operations out of the log that a member could not carry out, and switches the cluster to computed pins when all members can.
/// Thread-safe.
/// </summary>
/// <remarks>
/// The switch travels in front of the first write that depends on it. A cluster without requests therefore never writes it, and a blank
/// one stays blank. After the switch every member is known to understand all kinds up to it, also a member that is down.
/// </remarks>
internal sealed class RaftOperationGate(PinStore state, PeerCapabilities capabilities, Func<IReadOnlyList<PeerId>> getMembers)
{
    private volatile bool _usesClaims;

    private bool UsesClaims => _usesClaims || (_usesClaims = RaftIdentityRows.UsesClaims(state));

    /// <inheritdoc cref="IConsensus.SupportsAsync"/>
    public ValueTask<bool> SupportsAsync(StateOperationKind kind, CancellationToken cancellationToken) =>
        kind <= StateOperationKind.UseClaims && UsesClaims ? new(true) : capabilities.SupportsAsync(kind, getMembers(), cancellationToken);

    /// <summary>Returns the operations to commit, with the switch in front if it is due.</summary>
    /// <exception cref="ClusterException">A member is not known to understand one of them.</exception>
    public IReadOnlyList<StateOperation> Admit(IReadOnlyList<StateOperation> operations)
    {
        ThrowIfUnsupported(operations);
        var isNeeded = operations.Count > 0 && !_usesClaims
            && (state.Requests.Totals.Requests > 0 || operations.Any(static operation => operation.Kind >= StateOperationKind.Hold));
        return isNeeded && !UsesClaims && capabilities.IsKnownToAll(StateOperationKind.UseClaims, getMembers())
            ? [StateOperation.UseClaims, .. operations]
            : operations;
    }

    /// <exception cref="ClusterException">A member is not known to understand one of the operations.</exception>
    public void ThrowIfUnsupported(IReadOnlyList<StateOperation> operations)
    {
        var isBasic = operations.All(static operation => operation.Kind <= StateOperationKind.Settle);
        if (isBasic || !UsesClaims || operations.Any(static operation => operation.Kind > StateOperationKind.UseClaims))
            capabilities.ThrowIfUnsupported(operations, getMembers);
    }
}
