using Cluster.Contracts;
using Cluster.Hosting.PublicApi;
using Cluster.Pinset;
using Ipld;

namespace Cluster.Consensus.Pinning;

/// <summary>Applies the <see cref="EndingRule"/> to the unpins that callers ask for.</summary>
public sealed partial class PinOperations
{
    /// <summary>Returns the parties for whom a content stays when a caller unpins it; null if the caller's unpin is one for all.</summary>
    public RemainingClaims? FindRemaining(PinScope scope, Cid cid)
    {
        if (scope is { IsForced: true } or { Owner: not null } || _consensus.State.Requests.GetTally(cid).Count == 0)
            return null;
        using var snapshot = _consensus.State.CreateSnapshot();
        return snapshot.Find(cid) is { } shown && EndingRule.IsShared(snapshot, shown) ? ListParties(snapshot, cid) : null;
    }

    /// <summary>Returns the names of the folders because of which a caller must force the unpin of a content.</summary>
    public IEnumerable<string> ListEndangeredFolders(PinScope scope, Cid cid)
    {
        using var snapshot = _consensus.State.CreateSnapshot();
        var versions = EndingRule.ListEndangered(snapshot, scope.Owner ?? "", cid);
        return versions.Take(ApiLimits.MaxLosingOwners).Select(static version => version.Folder.Name);
    }

    /// <summary>Refuses the end of an owner's pin if a folder needs it under another name.</summary>
    /// <exception cref="ClusterException">One does.</exception>
    public void ThrowIfEndangering(string owner, Cid cid)
    {
        if (!_consensus.State.Folders.Current.ListKeepers(owner, cid).Any())
            return;
        using var snapshot = _consensus.State.CreateSnapshot();
        EndingRule.ThrowIfEndangering(snapshot, owner, cid);
    }

    /// <summary>Returns whether a user has only one request for a content.</summary>
    public bool IsLastRequest(string owner, Cid cid)
    {
        using var snapshot = _consensus.State.CreateSnapshot();
        return snapshot.Owned.ListRequests(owner, cid).Take(2).Count() == 1;
    }

    /// <summary>Returns the result of a planned unpin as the other services get it.</summary>
    public Contracts.V1.Pin DescribeUnpin(PinScope scope, in PlannedWrite write)
    {
        var pin = write.Pin.ToMessage();
        pin.Owners.Add(write.Remaining is null ? ListLosingOwners(scope, write.Pin.Cid) : []);
        pin.Remaining = write.Remaining is { } remaining ? new() { Owners = { remaining.Owners }, Sites = { remaining.Sites } } : null;
        return pin;
    }

    private ValueTask<PlannedWrite> PlanKnownUnpinAsync(PinScope scope, Cid cid, CancellationToken cancellationToken)
    {
        _pins.ThrowIfFollower();
        if (!scope.IsForced)
            ThrowIfEndangering(scope.Owner ?? "", cid);
        if (scope.Owner is { } owner)
            return new(Owned.PlanUnpin(owner, cid));
        if (!scope.IsForced && _consensus.State.Requests.GetTally(cid).Count > 0)
        {
            using var snapshot = _consensus.State.CreateSnapshot();
            if (snapshot.Find(cid) is { } shown && EndingRule.IsShared(snapshot, shown))
                return new(new PlannedWrite(shown, EndingRule.PlanWithdrawal(snapshot, shown)) { Remaining = ListParties(snapshot, cid) });
        }

        return _unpins.PlanAsync(cid, cancellationToken);
    }

    private RemainingClaims ListParties(StateSnapshot snapshot, Cid cid)
    {
        var sites = _consensus.State.Sites.Current;
        return new(
            [.. snapshot.Owned.GetOwners(cid).Order(StringComparer.Ordinal).Take(ApiLimits.MaxLosingOwners)],
            [.. sites.ListServing(cid).Union(sites.ListKeeping(cid)).Take(ApiLimits.MaxLosingOwners).Select(static site => site.Name)]);
    }
}
