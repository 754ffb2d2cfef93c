using Cluster.Consensus.Replication;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.RaftStore;

namespace Cluster.Consensus.RaftReplication;

/// <summary>Switches the cluster to computed pins. Thread-safe.</summary>
/// <remarks>
/// The switch travels in front of the first write that depends on it. A cluster without requests therefore never writes it, and a blank
/// one stays blank.
/// </remarks>
internal sealed class RaftClaimSwitch(PinStore state)
{
    private volatile bool _usesClaims;

    /// <summary>Returns the operations to commit, with the switch in front if it is due.</summary>
    public IReadOnlyList<StateOperation> PrependIfDue(IReadOnlyList<StateOperation> operations)
    {
        if (_usesClaims || !operations.Any(DependsOnSwitch))
            return operations;
        if (!RaftIdentityRows.UsesClaims(state))
            return [StateOperation.UseClaims, .. operations];
        _usesClaims = true;
        return operations;
    }

    private bool DependsOnSwitch(StateOperation operation) =>
        state.Requests.Totals.Requests > 0
        || operation.Kind >= StateOperationKind.Strengthen
        || (operation.Pin is { } entry && PinningRequest.TryFromPin(entry, out _));
}
