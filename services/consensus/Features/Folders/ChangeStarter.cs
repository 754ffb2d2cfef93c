using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Folders;

/// <summary>Gets a change its turn, and finds the version on which it builds. Thread-safe.</summary>
internal sealed class ChangeStarter(
    IConsensus consensus, FolderFinder finder, FolderRecorder coordinator, ICopyCensus census, IPeerCalls calls, CopyWaiter waiter)
{
    private const int TurnSeconds = 5;
    private const int MaxTurnSeconds = 80;

    /// <summary>The characters of paths that each side of a merge may name.</summary>
    private const int MaxMergedPathsLength = 1 << 19;

    private static readonly TimeSpan CopyTimeout = TimeSpan.FromMinutes(2);

    /// <exception cref="ClusterException">The folder cannot be changed.</exception>
    public async Task<V1.FolderBase> BeginAsync(PinScope scope, V1.BeginChangeRequest request, CancellationToken cancellationToken)
    {
        var first = await finder.ReadAsync(snapshot => Find(snapshot, scope, request), cancellationToken);
        if (first.Head?.Kind is null or Contracts.Api.V1.FolderVersionKind.First or Contracts.Api.V1.FolderVersionKind.Update)
            await WaitForCopyAsync(first.Cid.ToCid(), cancellationToken);
        if (request.OnlyReads || first.Head is null)
            return first;

        var folder = new FolderKey(scope.Owner ?? "", first.Name);
        var turn = new V1.FolderTurn { Id = request.Id, Seconds = Math.Min(TurnSeconds << Math.Min(request.Conflicts, 8), MaxTurnSeconds) };
        while ((await coordinator.CallAsync(folder, scope, new() { Turn = turn }, cancellationToken)).Again)
            cancellationToken.ThrowIfCancellationRequested();
        try
        {
            var current = await finder.ReadAsync(snapshot => Find(snapshot, scope, request), cancellationToken);
            return current.Head is not null ? current : throw FolderErrors.Conflict(first.Name);
        }
        catch (ClusterException)
        {
            await coordinator.CallAsync(folder, scope, new() { End = new() { Id = request.Id } }, cancellationToken);
            throw;
        }
    }

    /// <summary>Returns the states of the copies of a pin on trusted peers.</summary>
    public async Task<HashSet<CopyState>> CountAsync(Cid cid, CancellationToken cancellationToken)
    {
        var states = new HashSet<CopyState>();
        await census.TakeAsync(new CensusQuery { Cids = [cid], StartsWithHolders = true }, VisitAsync, cancellationToken);
        return states;

        ValueTask<bool> VisitAsync(PinCensus counted)
        {
            states.UnionWith(ListStates(counted));
            return new(true);
        }
    }

    private static FolderVersion ChooseHead(FolderHistory history, V1.BeginChangeRequest request)
    {
        if (request.MergedHead == 0 && history.Heads.Count > 1)
            throw FolderErrors.Diverged(history);
        return request.ExpectedVersion.Length == 0
            ? history.Heads[0]
            : history.Heads.FirstOrDefault(head => FolderHistory.Matches(head, request.ExpectedVersion))
                ?? throw FolderErrors.Conflict(history.Key.Name);
    }

    private static V1.MergedHead DescribeMerge(StateSnapshot snapshot, FolderHistory history, FolderVersion head, FolderVersion other)
    {
        var merged = HistoryRule.ListOwnChanges(history, other, head, MaxMergedPathsLength);
        var own = HistoryRule.ListOwnChanges(history, head, other, MaxMergedPathsLength);
        return new()
        {
            Id = other.Id,
            Cid = (FolderNames.FindClaim(snapshot, other) ?? throw FolderNames.CreateUnpinnedError(other)).Cid.ToByteString(),
            Paths = { merged.Paths },
            PurgedDirectories = { merged.PurgedDirectories },
            BasePaths = { own.Paths },
            BasePurgedDirectories = { own.PurgedDirectories },
        };
    }

    private V1.FolderBase Find(StateSnapshot snapshot, PinScope scope, V1.BeginChangeRequest request)
    {
        var owner = scope.Owner ?? "";
        var name = request.Folder;
        var isCid = Cid.TryParse(request.Folder, out var cid, out _);
        if (isCid)
        {
            cid = BaseRule.Get(snapshot, scope, cid).Cid;
            name = (VersionPins.FindModel(snapshot, owner, cid) ?? throw ClusterException.NotPinned()).Options.Name;
        }

        var history = isCid ? FolderNames.FindHistory(snapshot, new(owner, name)) : FolderNames.GetHistory(snapshot, new(owner, name));
        var head = isCid ? history?.Heads.FirstOrDefault(each => each.Cid == cid) : ChooseHead(history!, request);
        if (isCid && request.ExpectedVersion.Length > 0 && (head is null || !FolderHistory.Matches(head, request.ExpectedVersion)))
            throw FolderErrors.Conflict(name);
        var model = head is null
            ? VersionPins.FindModel(snapshot, owner, cid)!
            : FolderNames.FindClaim(snapshot, head) ?? throw FolderNames.CreateUnpinnedError(head);
        var pin = VersionPins.GetWhole(consensus.State, snapshot, scope, model.Cid);
        var other = head is null ? null : history!.Heads.Remove(head).ElementAtOrDefault(request.MergedHead - 1);
        var holders = (pin.Allocations ?? []).Except(pin.LeavingPeers).Where(peer => peer == calls.LocalPeer || calls.IsConnected(peer));
        return new()
        {
            Id = request.Id,
            Name = name,
            Cid = pin.Cid.ToByteString(),
            Head = head?.ToMessage(isPinned: true),
            ByName = !isCid,
            Options = VersionPins.Inherit(snapshot, new(owner, name), model).ToMessage(),
            Holders = { holders.Select(static peer => peer.ToByteString()) },
            SeparatePinNote = OtherOwners.DescribeSeparatePin(snapshot, scope, pin.Cid, name),
            HeadCount = history?.Heads.Count ?? 0,
            Merged = other is null ? null : DescribeMerge(snapshot, history!, head!, other),
        };
    }

    /// <summary>A pin by CID is acknowledged before it has a copy, and a script may change it at once.</summary>
    private async Task WaitForCopyAsync(Cid cid, CancellationToken cancellationToken)
    {
        var waiting = await waiter.WaitUntilAsync([cid], counted => !IsBeingPinned(ListStates(counted)), CopyTimeout, cancellationToken);
        if (waiting.Count > 0)
        {
            var text = $"{cid} is still being pinned. Try again when 'status {cid}' shows a copy";
            throw new ClusterException(ClusterErrorKind.Unavailable, ErrorCause.NoCopyAvailable, text);
        }

        static bool IsBeingPinned(HashSet<CopyState> copies) =>
            copies.Contains(CopyState.Waiting) && !copies.Overlaps([CopyState.Good, CopyState.Damaged]);
    }

    private HashSet<CopyState> ListStates(PinCensus? counted) =>
        [.. (counted?.Copies ?? []).Where(copy => consensus.IsTrusted(copy.Peer)).Select(static copy => copy.State)];
}
