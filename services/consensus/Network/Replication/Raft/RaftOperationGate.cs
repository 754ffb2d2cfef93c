using Cluster.Consensus.Replication;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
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
        if (_usesClaims || !operations.Any(DependsOnSwitch) || UsesClaims)
            return operations;
        if (capabilities.IsKnownToAll(StateOperationKind.UseClaims, getMembers()))
            return [StateOperation.UseClaims, .. operations];
        var added = operations.Select(ReadRequest).OfType<PinningRequest>().ToLookup(static request => request.HeldCid);
        return [.. operations.Select(operation => RaiseToRequests(operation, added[operation.Cid]))];
    }

    /// <exception cref="ClusterException">A member is not known to understand one of the operations.</exception>
    public void ThrowIfUnsupported(IReadOnlyList<StateOperation> operations)
    {
        var isBasic = operations.All(static operation => operation.Kind <= StateOperationKind.Review);
        if (isBasic || !UsesClaims || operations.Any(static operation => operation.Kind > StateOperationKind.UseClaims))
            capabilities.ThrowIfUnsupported(operations, getMembers);
    }

    private static PinningRequest? ReadRequest(StateOperation operation) =>
        operation.Pin is { } entry && PinningRequest.TryFromPin(entry, out var request) ? request : null;

    private bool DependsOnSwitch(StateOperation operation) =>
        state.Requests.Totals.Requests > 0 || operation.Kind >= StateOperationKind.Strengthen || ReadRequest(operation) is not null;

    /// <summary>Before the switch a pin is stored as it is written, so it must carry the copies and the depth of its requests.</summary>
    private StateOperation RaiseToRequests(StateOperation operation, IEnumerable<PinningRequest> added)
    {
        if (operation is not { Kind: StateOperationKind.Pin, Pin: { } pin })
            return operation;
        var requests = added.Aggregate(state.Requests.GetTally(pin.Cid), static (tally, request) => tally.Add(request, 1));
        var needed = ClaimRule.Compute(pin, ClaimRule.ReadOwn(pin), requests);
        var isEnough = needed.Options.Replication == pin.Options.Replication && needed.MaxDepth == pin.MaxDepth;
        return isEnough ? operation : operation with { Pin = needed with { Basis = null } };
    }
}
