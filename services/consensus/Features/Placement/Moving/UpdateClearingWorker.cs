using Cluster.Consensus.Census;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Records;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Placement;

/// <summary>
/// Clears <c>pin_update</c> beside a member that runs v1.1.6, once all holders have the pin. The repinning of that peer would make the
/// update again, and so give the pin the expiry, the factors and the holders of its old version. The write is automatic, so it undoes
/// neither an unpin nor an edit.
/// </summary>
internal sealed class UpdateClearingWorker(
    PeerId localPeer, IConsensus consensus, KnownMembers knownMembers, INetworkView network, PlacementReader placement,
    MoveCoordinator coordinator, ICopyCensus census, RemovalGate gate) : IWorker
{
    private const int MaxWaiting = 65_536;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    private readonly UpdateFinder _finder = new(consensus.State);
    private readonly Queue<Cid> _turns = [];
    private readonly HashSet<Cid> _waiting = [];

    /// <inheritdoc/>
    public string Name => "update-clearing";

    /// <inheritdoc/>
    public Pace FirstStep => consensus.HasExplicitPeerset ? Pace.Done : Pace.After(Interval);

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        if (!await IsWantedAsync(cancellationToken) || !await coordinator.IsLocalAsync(isIdle: _waiting.Count == 0, cancellationToken))
            return Pace.After(Interval);
        var hasRoom = _waiting.Count < MaxWaiting;
        foreach (var cid in (hasRoom ? _finder.Read() : []).Where(_waiting.Add))
            _turns.Enqueue(cid);

        var counted = await census.CountAsync(TakeTurns(), cancellationToken);
        var writes = counted.Values.Where(IsWithAllHolders)
            .Select(static each => StateOperation.Reallocate(AllocationChange.ClearUpdate(each.Pin))).ToList();

        // v1.1.6 follows the highest write until that is corrected, so the changes of a majority are merged first.
        var hasWritten = writes.Count > 0 && await gate.TryGetPermitAsync(cancellationToken) is { } permit
            && await permit.TryCommitAsync(writes, cancellationToken);
        var hasCleared = hasWritten && writes.Exists(write => consensus.State.Find(write.Cid) is { Options.PinUpdate.IsDefined: false });
        return hasCleared || (hasRoom && _finder.HasMore) ? Pace.Busy : Pace.After(Interval);
    }

    private static bool IsWithAllHolders(PinCensus counted) => counted.Pin is { LeavingPeers.Count: 0, Allocations: { Count: > 0 } holders }
        && holders.All(peer => counted.GetCopy(peer).State == CopyState.Good);

    /// <summary>
    /// A pin on all peers is never repinned, and volunteers rank it by its source. A change that an older peer has made to a folder is
    /// found by its source until it has become a version.
    /// </summary>
    private static bool NeedsClearing(StateSnapshot snapshot, Cid cid) =>
        snapshot.Find(cid) is { Type: PinType.Data, IsOnAllPeers: false, Options.PinUpdate.IsDefined: true } pin
        && (pin.Ancestry is not null || snapshot.Folders.Find(new("", pin.Options.Name)) is null
            || snapshot.Folders.ListKeepers("", cid).Any());

    private async Task<bool> IsWantedAsync(CancellationToken cancellationToken)
    {
        var older = consensus.OlderPeers;
        if (older.Count == 0 || !(await knownMembers.GetQuorumAsync(cancellationToken)).Members.Intersect(older).Any())
            return false;

        // A peer of release 2.5 would write the field back each time.
        return placement.GetLivePeers().Except([localPeer, .. older]).Where(consensus.IsTrusted)
            .All(peer => network.HasAnnounced(peer, UpdateClearing.Protocol));
    }

    /// <summary>Returns the next page of the waiting pins. Each stays in the queue until it needs no clearing.</summary>
    private List<Cid> TakeTurns()
    {
        List<Cid> page = [];
        using var snapshot = consensus.State.CreateSnapshot();
        while (page.Count < CopyLimits.MaxCids && _turns.TryDequeue(out var cid))
        {
            if (NeedsClearing(snapshot, cid))
                page.Add(cid);
            else
                _waiting.Remove(cid);
        }

        page.ForEach(_turns.Enqueue);
        return page;
    }
}
