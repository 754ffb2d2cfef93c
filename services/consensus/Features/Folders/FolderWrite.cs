using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Folders;

/// <summary>
/// Collects the records and the unpins of one commit. Every unpin that folders make is planned here, by the <see cref="EndingRule"/>.
/// It only reads the snapshot. For one use.
/// </summary>
internal sealed class FolderWrite(StateSnapshot snapshot, FolderKey folder)
{
    private readonly OrderedDictionary<string, FolderVersion> _records = [];
    private readonly OrderedDictionary<Cid, string?> _released = [];
    private readonly HashSet<string> _removed = [];

    /// <summary>The reasons why content stays pinned, once <see cref="Plan"/> has run.</summary>
    public List<string> Warnings { get; } = [];

    /// <summary>Adds or replaces the record of a version.</summary>
    public void Put(FolderVersion version) => _records[version.Id] = version;

    /// <summary>Returns a version as this commit leaves it.</summary>
    public FolderVersion GetCurrent(FolderVersion version) => _records.GetValueOrDefault(version.Id, version);

    /// <summary>Ends a version that is no head after this commit.</summary>
    public void Drop(FolderVersion version)
    {
        if (!version.IsDropped)
            Put(GetCurrent(version) with { IsDropped = true });
        Release(version.Cid);
    }

    /// <summary>Removes the record of a version, which then keeps its CID no longer.</summary>
    public void Remove(FolderVersion version)
    {
        Put(version with { IsDropped = true });
        _removed.Add(version.Id);
    }

    /// <summary>Unpins a CID, if no version keeps it and its pin has no name of its own.</summary>
    public void Release(Cid cid) => _released.TryAdd(cid, folder.Name);

    /// <summary>Unpins a CID of any name that the owner has given up, if no version keeps it.</summary>
    public void ReleaseSource(Cid cid) => _released[cid] = null;

    /// <summary>Returns whether a CID would lose its owner's pin if these versions ended.</summary>
    public bool WouldUnpin(Cid cid, IEnumerable<string> ended) =>
        FindKeeper(cid, ended.ToHashSet()) is null && FolderNames.FindClaim(snapshot, folder.Owner, cid) is not null;

    /// <summary>Returns whether the owner's pin would end with these versions of one CID, because it has no other name.</summary>
    public bool WouldRelease(params IReadOnlyList<FolderVersion> versions) =>
        FindKeeper(versions[0].Cid, [.. versions.Select(static version => version.Id)]) is null
        && FolderNames.FindClaim(snapshot, versions[0]) is { Type: PinType.Data } claim && !HasOtherName(claim, folder.Name);

    /// <summary>Returns the operations, the records first.</summary>
    public StateOperation[] Plan() =>
    [
        .. _records.Values.Select(version =>
            _removed.Contains(version.Id) ? StateOperation.Remove(version.RecordCid) : StateOperation.Put(version.ToPin())),
        .. _released.SelectMany(each => PlanUnpin(each.Key, each.Value)),
    ];

    private FolderVersion? FindKeeper(Cid cid, HashSet<string> ended) => snapshot.Folders.ListKeepers(folder.Owner, cid)
        .Where(version => version.Folder != folder || !(_records.ContainsKey(version.Id) || ended.Contains(version.Id)))
        .Concat(_records.Values.Where(version => version.Cid == cid && !version.IsDropped))
        .MaxBy(static version => (version.Number, version.Created));

    /// <summary>The label is null if the owner has given up the pin itself.</summary>
    private bool HasOtherName(Pin claim, string? label) =>
        label is not null && claim.Options.Name != label && EndingRule.HasOwnLabel(snapshot, folder.Owner, claim);

    private StateOperation[] PlanUnpin(Cid cid, string? name)
    {
        if (FolderNames.FindClaim(snapshot, folder.Owner, cid) is not { Type: PinType.Data } claim)
            return [];
        if (FindKeeper(cid, []) is { } keeper)
            return [.. Keep(cid, $"version {keeper.Number} of \"{keeper.Folder.Name}\" has it too"), .. PlanNewLabel(claim, keeper)];
        if (HasOtherName(claim, name))
            return Keep(cid, $"its pin has the name \"{claim.Options.Name}\"");
        if (folder.Owner.Length > 0)
        {
            var requests = snapshot.Owned.ListRequests(folder.Owner, cid);
            return RequestPlanner.PlanRemoval([.. requests.Where(request => request.Name == claim.Options.Name)]);
        }

        var shown = snapshot.Find(cid)!;
        if (!EndingRule.IsShared(snapshot, shown))
            return [StateOperation.Remove(cid)];
        var user = snapshot.Owned.GetOwners(cid).Order(StringComparer.Ordinal).FirstOrDefault();
        var party = user is null ? "a site or a request" : $"the user {user}";
        Keep(cid, $"{party} keeps it too. 'pin rm {cid}' removes it for everybody");
        return EndingRule.PlanWithdrawal(snapshot, shown);
    }

    /// <summary>
    /// Gives a pin with the label of a deleted folder that of a folder which still needs it. Without the records, the old label would count
    /// as a name of its own: it would go on selecting the pin, and keep it after its last version.
    /// </summary>
    private IEnumerable<StateOperation> PlanNewLabel(Pin claim, FolderVersion keeper)
    {
        if (_removed.Count == 0 || keeper.Folder == folder || claim.Options.Name != folder.Name)
            return [];
        var name = keeper.Folder.Name;
        return folder.Owner.Length == 0
            ? [StateOperation.Put(claim with { Options = claim.Options with { Name = name } })]
            : snapshot.Owned.ListRequests(folder.Owner, claim.Cid).Where(request => request.Name == folder.Name)
                .Select(request => StateOperation.Put((request with { Name = name }).ToPin()));
    }

    private StateOperation[] Keep(Cid cid, string reason)
    {
        Warnings.Add($"{cid} stays pinned, because {reason}");
        return [];
    }
}
