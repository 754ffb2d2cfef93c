using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset.Records;

namespace Cluster.Consensus.Pinning;

/// <summary>The only way of new allocations into the pinset besides users' writes, which win against them. Thread-safe.</summary>
public sealed class Reallocator(IConsensus consensus, RemovalGate gate)
{
    /// <summary>Commits reallocations as one batch.</summary>
    /// <returns>
    /// Those that the local pinset shows afterwards. One whose record has changed or is gone has no effect, and neither has one that drops
    /// a holder while no majority responds.
    /// </returns>
    /// <exception cref="ClusterException">The batch cannot be committed, for example without a Raft leader.</exception>
    public async ValueTask<IReadOnlyList<Reallocation>> CommitAsync(
        IReadOnlyList<Reallocation> reallocations, CancellationToken cancellationToken)
    {
        if (reallocations.Count == 0)
            return [];

        if (consensus.OlderPeers is { Count: > 0 } older)
            reallocations = [.. reallocations.Select(each => KeepOlderHolders(each, older))];
        var current = await consensus.SupportsAsync(StateOperationKind.Reallocate, cancellationToken)
            ? await CommitChangesAsync(reallocations, cancellationToken)
            : await CommitPinsAsync(reallocations, cancellationToken);
        return current.FindAll(each => IsStored(each.Result));
    }

    /// <summary>A holder that runs v1.1.6 goes only by the second write of a move, for which the others have hashed their copies.</summary>
    private static Reallocation KeepOlderHolders(Reallocation write, IReadOnlyList<Libp2p.PeerId> older)
    {
        var staying = (write.Stored.Allocations ?? []).Except(write.Stored.LeavingPeers);
        var kept = HolderKeeper.KeepAsLeaving(write.Result, staying.Intersect(older));
        return write with { Allocations = kept.Allocations!, LeavingPeers = kept.LeavingPeers };
    }

    private async Task<List<Reallocation>> CommitChangesAsync(IEnumerable<Reallocation> reallocations, CancellationToken cancellationToken)
    {
        var current = reallocations.Where(each => IsStored(each.Stored)).ToList();
        var operations = current.ConvertAll(static each => StateOperation.Reallocate(AllocationChange.Create(each.Stored, each.Result)));
        await gate.CommitAsync(operations, cancellationToken);
        return current;
    }

    // Beside an older Raft member only plain pins can be written. Reading just before them leaves a race of one commit.
    private async Task<List<Reallocation>> CommitPinsAsync(IEnumerable<Reallocation> reallocations, CancellationToken cancellationToken)
    {
        if (await gate.TryGetRepairPermitAsync(cancellationToken) is not { } permit)
            return [];
        await consensus.SynchronizeAsync(cancellationToken);
        var current = reallocations.Where(each => IsStored(each.Stored)).ToList();
        var operations = current.ConvertAll(static each => StateOperation.Put(each.Result));
        return await permit.TryCommitAsync(operations, cancellationToken) ? current : [];
    }

    private bool IsStored(Pin pin) =>
        consensus.State.Find(pin.Cid) is { } present && ToBytes(present).AsSpan().SequenceEqual(ToBytes(pin));

    // The basis changes with the write itself.
    private static byte[] ToBytes(Pin pin) => PinRecord.ToBytes(pin with { Basis = null });
}
