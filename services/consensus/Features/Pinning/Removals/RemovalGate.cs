using Cluster.Consensus.Census;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>
/// The only way into the pinset for a write that takes something away although no caller has asked for it. A peer that is cut off sees
/// neither the copies nor the newer wishes of the others, and its writes reach all of them later. Such a write therefore needs a majority
/// of the known members. <see cref="RemovalRule"/> says which writes these are, and README.md lists them. Thread-safe.
/// </summary>
public sealed class RemovalGate(IConsensus consensus, IExpiryClock clock, ICopyCensus census, TimeProvider timeProvider, ILogger logger)
{
    /// <summary>Longer than a count of copies takes, and short enough that the majority still says something about the present.</summary>
    public static readonly TimeSpan PermitTtl = TimeSpan.FromSeconds(30);

    private int _isWaitLogged;

    /// <summary>
    /// Asks the known members, and merges their changes. Returns null if no majority responds, or if older changes are still awaited. A
    /// majority can share such a gap, and the missing change may be the one that renews, raises or claims what is to be removed.
    /// </summary>
    public async Task<IRemovalPermit?> TryGetPermitAsync(CancellationToken cancellationToken) =>
        await TryGetRepairPermitAsync(cancellationToken) is { } permit && await HasAllChangesAsync(cancellationToken) ? permit : null;

    /// <summary>
    /// Returns a permit for a write that only chooses holders; null if no majority responds. It is issued despite a gap in the history,
    /// because the loss of a peer leaves such a gap just when its copies must be replaced.
    /// </summary>
    public async Task<IRemovalPermit?> TryGetRepairPermitAsync(CancellationToken cancellationToken)
    {
        await consensus.StateMergedAsync(cancellationToken);
        return await clock.GetAgreedTimeAsync(cancellationToken) is { } time ? new Permit(consensus, census, timeProvider, time) : null;
    }

    /// <inheritdoc cref="IExpiryClock.GetAgreedTimeAsync"/>
    public Task<GoTime?> GetAgreedTimeAsync(CancellationToken cancellationToken) => clock.GetAgreedTimeAsync(cancellationToken);

    /// <summary>
    /// Commits automatic writes that do not depend on each other. It asks for a permit only if some of them take something away, and
    /// leaves those out if it gets none.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// An operation takes something away and is not conditional. It must be planned and committed with a permit.
    /// </exception>
    public async Task CommitAsync(IReadOnlyList<StateOperation> operations, CancellationToken cancellationToken)
    {
        var takesAway = operations.ToLookup(operation => RemovalRule.TakesAway(operation, consensus.State));
        if (!takesAway[true].All(RemovalRule.IsConditional))
            throw new InvalidOperationException("an unconditional write that takes something away needs a permit of the removal gate");
        var movesOnly = takesAway[true].All(static operation => operation.Kind == StateOperationKind.Reallocate);
        if (takesAway.Contains(true)
            && await (movesOnly ? TryGetRepairPermitAsync(cancellationToken) : TryGetPermitAsync(cancellationToken)) is null)
        {
            operations = [.. takesAway[false]];
        }

        if (operations.Count > 0)
            await consensus.CommitAsync(operations, cancellationToken);
    }

    private async Task<bool> HasAllChangesAsync(CancellationToken cancellationToken)
    {
        // In a busy cluster the ancestors of a new change are often just on their way.
        if (consensus.AwaitsOlderChanges())
            await consensus.CaughtUpAsync(cancellationToken);
        var isWaiting = consensus.AwaitsOlderChanges();
        if (Interlocked.Exchange(ref _isWaitLogged, isWaiting ? 1 : 0) == 0 && isWaiting)
            PinningLog.RemovalsAwaitChanges(logger);
        return !isWaiting;
    }

    /// <summary>Private, so that no other class can make one. Not thread-safe.</summary>
    private sealed class Permit(IConsensus consensus, ICopyCensus census, TimeProvider timeProvider, GoTime time) : IRemovalPermit
    {
        private readonly long _issuedAt = timeProvider.GetTimestamp();
        private readonly HashSet<Cid> _countedEverywhere = [];

        public GoTime Time => time;

        public async Task<Dictionary<Cid, PinCensus>?> CountEverywhereAsync(IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
        {
            var pins = new Dictionary<Cid, PinCensus>();
            foreach (var page in cids.Distinct().Chunk(CopyLimits.MaxCids))
            {
                var summary = await census.TakeAsync(new() { Cids = page }, pin => new(pins.TryAdd(pin.Pin.Cid, pin)), cancellationToken);
                if (summary.Unheard.Count > 0)
                    return null;
            }

            _countedEverywhere.UnionWith(pins.Keys);
            return pins;
        }

        public async Task<bool> TryCommitAsync(IReadOnlyList<StateOperation> operations, CancellationToken cancellationToken)
        {
            var failed = operations.Select(RemovalRule.FindFailedRequest);
            if (failed.Any(request => request is not null && !_countedEverywhere.Contains(request.Cid)))
                throw new InvalidOperationException("a request can be given up only after its content was counted on all peers");
            if (timeProvider.GetElapsedTime(_issuedAt) > PermitTtl)
                return false;
            if (operations.Count > 0)
                await consensus.CommitAsync(await LabelPlanner.AppendAsync(consensus, operations, cancellationToken), cancellationToken);
            return true;
        }
    }
}
