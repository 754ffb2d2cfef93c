using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Checks that the served version of the site is never pruned, that it is no preview and has no unusable rules, that no good version is
/// rejected, and that the peers come to serve the same one.
/// </summary>
internal sealed class SiteOracle(SimCluster cluster)
{
    /// <summary>Each version that some peer has served, with the position of that peer when it was first seen to.</summary>
    private readonly Dictionary<long, Acknowledgement> _served = [];

    /// <summary>The records of those versions. Two peers that publish at once can give their versions the same number.</summary>
    private readonly HashSet<Cid> _servedRecords = [];

    private readonly HashSet<Cid> _everUnpinned = [];

    /// <summary>The contents whose last publication may not have come after the administrator's unpin.</summary>
    private readonly HashSet<Cid> _unpinned = [];

    private readonly HashSet<Content> _acceptedWithBadRules = [];
    private readonly HashSet<string> _previews = [];
    private readonly HashSet<long> _rejected = [];
    private bool _isBeingRemoved;

    /// <summary>The highest number of a version whose content was unpinned. Those below it may have been dropped in its favour.</summary>
    private long _lastUnpinned;

    /// <summary>Notes that a publisher sends a content. If it skips unusable rules, the content may be served with them.</summary>
    public void OnPublishing(Content content, bool skipsBadRules)
    {
        if (skipsBadRules)
            _acceptedWithBadRules.Add(content);
    }

    public void OnPreview(string id) => _previews.Add(id);

    /// <summary>Notes that the administrator unpins a content. If it is a version, the site may fall back to an older one.</summary>
    public void OnUnpinning(Content content)
    {
        _everUnpinned.Add(content.Root.Cid);
        _unpinned.Add(content.Root.Cid);
        NoteUnpinnedVersions();
    }

    /// <summary>Called before a content becomes a version. An unpin that the peer knows of cannot affect that version.</summary>
    public void OnAddingVersion(Content content, bool knowsAllCalls)
    {
        NoteUnpinnedVersions();
        if (knowsAllCalls)
            _unpinned.Remove(content.Root.Cid);
        else if (_everUnpinned.Contains(content.Root.Cid))
            _unpinned.Add(content.Root.Cid);
    }

    public void OnRemoving() => _isBeingRemoved = true;

    /// <summary>Gives up the versions that may be dropped for their age: old previews, and those that never got their copies.</summary>
    public void ExpireVersions()
    {
        foreach (var version in cluster.Members.Where(machine => machine.Replica is not null).SelectMany(machine => Read(machine).Versions))
        {
            var age = SimClock.Start + cluster.Scheduler.Now - version.Created;
            var isOld = (!version.HadCopies && age >= TimeSpan.FromDays(1)) || (version.IsPreview && age >= TimeSpan.FromDays(7));
            var ledger = cluster.Oracle.GetLedger(cluster.Contents.First(content => content.Root.Cid == version.Cid));
            if (isOld && ledger.Standing.Any(wish => wish.Party == $"{version.Id}"))
                ledger.BeginRemoval($"{version.Id}", known: []);
        }
    }

    /// <summary>Checks that a peer which knows of a served version serves that one or a newer one.</summary>
    public void CheckServed()
    {
        NoteUnpinnedVersions();
        foreach (var machine in cluster.Machines.Where(machine => machine.Replica is not null))
        {
            var (site, versions) = Read(machine);
            var served = versions.FirstOrDefault(version => version.IsLive);
            if (served is not null && _servedRecords.Add(served.RecordCid))
                _served.TryAdd(served.Number, new(machine.Replica!.GetPosition()));

            CheckVerdicts(machine, versions, served);
            foreach (var (number, _) in _served.Where(each => each.Key > (served?.Number ?? 0) && each.Value.IsKnownTo(machine)))
            {
                if (!cluster.Excuses.Apply(Excuse.SiteRemoved, "the site", _isBeingRemoved && site is null)
                    && !cluster.Excuses.Apply(Excuse.VersionUnpinned, number, number <= _lastUnpinned))
                {
                    cluster.Fail($"check 9: {machine} knows that the version {number} was served, but serves {served?.Number ?? 0}");
                }
            }
        }
    }

    /// <summary>Returns why the site has not settled; null if all peers list the same versions, and none is due to change.</summary>
    public string? FindUnsettled()
    {
        var (site, versions) = Read(cluster.Machines[0]);
        var differing = cluster.Machines.FindAll(machine => !Read(machine).Versions.SequenceEqual(versions));
        if (differing.Find(machine => !cluster.Excuses.Apply(Excuse.OrphanedRecord, machine, machine.HasOrphanedRecords)) is { } other)
            return $"check 9: {cluster.Machines[0]} and {other} list different versions of the site";
        if (versions.Count(version => version.IsLive) > site?.Keep)
            return $"check 9: the site has more than {site!.Keep} live versions";
        var late = versions.FirstOrDefault(version => version.IsWaiting && !WaitsForDeadPeer(version)
            && cluster.Contents.First(content => content.Root.Cid == version.Cid) is var content
            && cluster.Machines.TrueForAll(machine => machine.Repo.Keeps(content)));
        return late is null ? null : $"check 9: the version {late.Number} is waiting, although every machine has its content";
    }

    private static bool HasBadRules(Content content) =>
        DagPbNode.Decode(content.Root.Bytes.Span).Links.Any(link => link.Name == "_redirects");

    /// <summary>After a day a version can no longer become live, and it is not dropped while a peer is down.</summary>
    private bool WaitsForDeadPeer(SiteVersion version) => cluster.Members.Count() < cluster.TrustedPeers.Count
        && SimClock.Start + cluster.Scheduler.Now - version.Created >= TimeSpan.FromDays(1);

    private void NoteUnpinnedVersions()
    {
        var versions = cluster.Machines.Where(machine => machine.Replica is not null).SelectMany(machine => Read(machine).Versions);
        foreach (var version in versions.Where(version => !version.IsPreview && _unpinned.Contains(version.Cid)))
            _lastUnpinned = Math.Max(_lastUnpinned, version.Number);
    }

    private void CheckVerdicts(Machine machine, SiteVersion[] versions, SiteVersion? served)
    {
        if (served is not null && _previews.Contains(served.Id.ToString()))
            cluster.Fail($"check 9: {machine} serves the preview {served.Number}");
        foreach (var version in versions)
        {
            var content = cluster.Contents.First(each => each.Root.Cid == version.Cid);
            if (version.HadCopies && HasBadRules(content) && !_acceptedWithBadRules.Contains(content))
                cluster.Fail($"check 9: {machine} has accepted the version {version.Number}, although its rules are unusable");
            if (version.IsRejected && (!HasBadRules(content) || _servedRecords.Contains(version.RecordCid)))
                cluster.Fail($"check 9: {machine} has rejected the version {version.Number}, which is good or has been served");
            if (version.IsRejected && _rejected.Add(version.Number))
                cluster.Note("rejected versions", $"{machine} knows that the version {version.Number} was rejected", content);
        }
    }

    private static (Site? Site, SiteVersion[] Versions) Read(Machine machine) =>
        machine.Replica!.State.Sites.Current is { Sites: [var site] } catalog ? (site, [.. catalog.GetVersions(site.Id)]) : (null, []);
}
