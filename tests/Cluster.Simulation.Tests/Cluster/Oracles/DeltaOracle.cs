using Cluster.Contracts;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Checks that the base of a delta stays while it is needed, and that no user pays for more than the manual says.</summary>
internal sealed class DeltaOracle(SimCluster cluster)
{
    private static readonly string SiteOwner = Users.Owners[0];

    private readonly List<(Content Base, Content Root, TimeSpan Until)> _needs = [];
    private readonly List<(Content Base, Content Root, long Bytes)> _shares = [];

    /// <summary>The time after which the upload may fail. That releases the base before the sender has the answer.</summary>
    private TimeSpan NeededUntil => cluster.Scheduler.Now + CopyTimeouts.ErrorDelay;

    /// <summary>A further call may go through a peer that does not know the delta, or give the content another base.</summary>
    public void OnCalling(Content content)
    {
        _needs.RemoveAll(need => need.Base == content);
        _shares.RemoveAll(share => share.Base == content || share.Root == content);
    }

    /// <summary>Called before the sender of a committed delta unpins its base, through a peer that knows all calls for both.</summary>
    public void OnUnpinningBase(Content needed, Content root)
    {
        if (Lasts(cluster.Oracle.GetLedger(needed)) && Lasts(cluster.Oracle.GetLedger(root)))
            OnUnpinningLastingBase(needed, root);

        bool Lasts(Ledger ledger) => ledger is { IsProtected: true, HasHadRemoval: false } && ledger.EarliestExpiry > NeededUntil;
    }

    /// <summary>Records that a base is needed. The caller must know that nothing else removes the base or the root.</summary>
    public void OnUnpinningLastingBase(Content needed, Content root)
    {
        cluster.Count("unpins of needed bases");
        _needs.Add((needed, root, NeededUntil));
    }

    public void OnAnswered(Content root) => _needs.RemoveAll(need => need.Root == root);

    /// <summary>Checks that the last pin of a base does not go before the first pin of the root.</summary>
    public void OnUnpinned(Machine machine, Content content)
    {
        foreach (var (_, root, _) in _needs.Where(need => need.Base == content && cluster.Scheduler.Now < need.Until))
        {
            if (!cluster.Machines.Exists(each => each.HasLostBlocks || each.Repo.Pins.Overlaps([content, root])))
                cluster.Fail($"check 16: {machine} has unpinned the last copy of {content}, which the delta of {root} still needs");
        }
    }

    /// <summary>Returns whether a machine lists a content as a version of the site, and charges the site's owner for its size.</summary>
    public bool IsPaidVersion(Machine machine, Content content) => cluster.HasVersions
        && machine.Replica!.State.Sites.Current is { Sites: [{ Owner.Length: > 0 } site] } catalog
        && catalog.GetVersions(site.Id).Any(version => version.Cid == content.Root.Cid)
        && GetCharge(machine, SiteOwner, content).WholeBytes >= content.Bytes;

    /// <summary>Called before an upload becomes a version that has left out so many bytes of an earlier one.</summary>
    public void OnPublishing(Machine machine, Content root, Content earlier, long bytes)
    {
        if (IsPaidVersion(machine, earlier) && cluster.Oracle.GetLedger(earlier).IsKnownTo(machine))
            _shares.Add((earlier, root, bytes));
    }

    /// <summary>Checks the charge of a new version at once, because its base seldom lasts until the end of the run.</summary>
    public void CheckPublished(Machine machine, Content content)
    {
        if (GetSharedBytes(machine, content) == 0)
            return;
        cluster.Count("versions that share their charge");
        if (FindExcess(machine, SiteOwner, content) is { } excess)
            cluster.Fail(excess);
    }

    /// <summary>Returns a charge that is too high; null if there is none. Content without a copy keeps its estimated size.</summary>
    public string? FindExcess(Machine machine, string owner)
    {
        var usage = machine.Replica!.State.Owners.GetUsage(owner).Bytes;
        var sum = cluster.AllContents.Sum(content => GetCharge(machine, owner, content).Bytes);
        if (usage > sum)
            return $"check 17: {machine} charges {owner} {usage} bytes for contents that cost {sum}";
        return cluster.Contents.Where(content => cluster.Oracle.GetLedger(content).IsWanted && cluster.Oracle.CountCopies(content) > 0)
            .Select(content => FindExcess(machine, owner, content)).FirstOrDefault(excess => excess is not null);
    }

    private static ContentCharge GetCharge(Machine machine, string owner, Content content) =>
        machine.Replica!.State.Owners.GetCharge(owner, content.Root.Cid);

    /// <summary>The nodes of the pieces are charged too. Together they are smaller than a leaf.</summary>
    private string? FindExcess(Machine machine, string owner, Content content)
    {
        var fair = content.Bytes - (owner == SiteOwner ? GetSharedBytes(machine, content) : 0);
        var charged = GetCharge(machine, owner, content).Bytes;
        return charged < fair + Folders.LeafBytes ? null : $"check 17: {machine} charges {owner} {charged} bytes for {fair} of {content}";
    }

    private long GetSharedBytes(Machine machine, Content content) =>
        _shares.Find(share => share.Root == content && IsPaidVersion(machine, share.Base)).Bytes;
}
