using Cluster.Hosting.Stores;
using KuboRpc;
using SpareReason = Cluster.Contracts.Api.V1.SpareReason;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Checks that removed content stays for its grace unless giving it up made room for something, and that it does yield to an upload.
/// </summary>
/// <remarks>
/// A peer cannot tell which blocks its pins share. It may therefore count each removed content with its whole size, and a rejected pin
/// with anything between its missing bytes and its whole size.
/// </remarks>
internal sealed class GraceOracle(SimCluster cluster)
{
    /// <summary>The time after which a peer that is well has taken a removal into account.</summary>
    private static readonly TimeSpan ReactionTime = TimeSpan.FromSeconds(5);

    /// <summary>The time in which a slow peer takes back a wrong mark.</summary>
    private static readonly TimeSpan MarkTime = TimeSpan.FromSeconds(20);

    private readonly Dictionary<Machine, Facts> _facts = [];
    private readonly HashSet<Machine> _wrongClocks = [];
    private readonly HashSet<Content> _purged = [];

    /// <summary>After a write has failed, a peer counts as full whatever its limit says.</summary>
    private readonly HashSet<Machine> _fullDisks = [];

    private TimeSpan Now => cluster.Scheduler.Now;

    private TimeSpan Grace => cluster.Settings.Tracker.UnpinGrace;

    private TimeSpan Retention => cluster.Settings.Tracker.MinRetention;

    /// <summary>A peer measures a grace by its own clock.</summary>
    public void OnWrongClock(Machine machine) => _wrongClocks.Add(machine);

    public void OnPurging(IEnumerable<Content> contents) => _purged.UnionWith(contents);

    public bool WasPurged(Content content) => _purged.Contains(content);

    public void OnDiskFull(Machine machine) => _fullDisks.Add(machine);

    public bool HasHadFullDisk(Machine machine) => _fullDisks.Contains(machine);

    /// <summary>Returns whether giving up removed content would have helped a machine just now.</summary>
    public bool HasNeededSpace(Machine machine) =>
        _facts.TryGetValue(machine, out var facts) && facts.LastUseful > Now - ReactionTime;

    public void OnPinRejected(Machine machine, Content content, KuboErrorCause cause)
    {
        var facts = GetFacts(machine);
        var missing = machine.Repo.GetMissingBytes(content);
        facts.Rejected[content] = Math.Min(missing, facts.Rejected.GetValueOrDefault(content, missing));
        var kind = cause == KuboErrorCause.DiskFull ? "pins that met a full disk" : "pins without room";
        cluster.Note(kind, $"  {machine} has no room for {content}, which lacks {ToBlocks(missing)}; {Describe(machine)}", content);
    }

    /// <summary>Notes which contents a machine holds for the pinset, and whether giving up the removed ones would help it now.</summary>
    public void Observe(Machine machine)
    {
        if (Grace + Retention <= TimeSpan.Zero || machine.Replica is null || machine.IsOlder)
            return;
        var facts = GetFacts(machine);
        foreach (var content in machine.Repo.Pins.Except(machine.Repo.Uploads))
        {
            var pin = machine.Replica.State.Find(content.Root.Cid);
            if (pin is not null && IsReplayingRemoval(machine, content))
                continue;
            var isHeld = pin?.IsRemoteFor(machine.Id) == false && (pin.MaxDepth != 0 || !content.HasMoreThanRoot)
                && (!machine.IsVolunteer || machine.Process?.HasTaken(content) == true);

            if (pin is not null || AwaitsUpdate(machine, content))
                facts.LastNeeded[content] = Now;

            // A peer that is down cannot take back a wrong mark.
            if (machine.Process is null && IsRecent(facts.LastMarked, content, MarkTime))
                facts.LastMarked[content] = cluster.Scheduler.RunningTime;

            // A new pin cannot call back the unpin that a check has sent just before.
            if (!isHeld)
                facts.LastSpare[content] = cluster.Scheduler.RunningTime;
            if (pin is null || (isHeld && IsRecent(facts.LastSpare, content, ReactionTime)))
                continue;

            // A copy that has moved away or become direct is released without a grace, even if a removal overtakes the release.
            if (isHeld && !IsRecent(facts.LastMarked, content, MarkTime))
                facts.LastHeld[content] = facts.LastWanted[content] = Now;
            else
                facts.LastHeld.Remove(content);
        }

        if (WouldHelp(machine, facts))
            facts.LastUseful = Now;
    }

    /// <summary>Returns whether a machine has yet to fetch an update of a content, which forbids it to give that content up.</summary>
    private bool AwaitsUpdate(Machine machine, Content content) => cluster.AllContents.Any(update => !machine.Repo.Pins.Contains(update)
        && machine.Replica!.State.Find(update.Root.Cid) is { } pin && pin.Options.PinUpdate == content.Root.Cid
        && !pin.IsRemoteFor(machine.Id));

    /// <summary>A member with an older copy of its Raft directory lists a pin again whose grace has begun. That grace goes on.</summary>
    private bool IsReplayingRemoval(Machine machine, Content content) => cluster.Raft is not null
        && machine.Process?.FindRow(content) is { InPinset: false }
        && !cluster.Members.Any(other => other != machine && other.Replica?.State.Contains(content.Root.Cid) == true);

    /// <summary>The mark of the saboteur has no grace, and a removal may arrive before the peer has taken it back.</summary>
    public void OnSabotaged(Machine machine, Content content)
    {
        if (IsListed(machine, content))
            GetFacts(machine).LastMarked[content] = cluster.Scheduler.RunningTime;

        // The tracker of a member that is joining again still goes by its former pinset, so the removal has yet to arrive there too.
        else if (machine.Process!.FindRow(content) is { InPinset: true })
            GetFacts(machine).LastHeld.Remove(content);
    }

    /// <summary>Called before a machine unpins a content.</summary>
    public void OnUnpinning(Machine machine, Content content)
    {
        Observe(machine);
        if (!machine.Repo.Pins.Contains(content))
            return;
        var facts = GetFacts(machine);
        if (facts.LastWanted.Remove(content, out var lastWanted) && Now < lastWanted + Retention && !cluster.Pieces.Contains(content))
            cluster.Fail($"check 13: {machine} has deleted {content} within its minimum retention", content);
        var isEarly = IsInGrace(machine, content) && !_purged.Contains(content) && !_wrongClocks.Contains(machine);
        if (!facts.LastHeld.Remove(content, out var lastHeld) || !isEarly)
            return;
        cluster.Note("graces ended early", $"  {machine} ends the grace of {content}; {Describe(machine)}", content);
        if (facts.LastUseful < lastHeld)
            cluster.Fail($"check 13: {machine} has given up {content} within its grace, although that made room for nothing");
    }

    /// <summary>Called when a full machine fails an upload that it had admitted.</summary>
    public void OnUploadEnded(Machine machine)
    {
        cluster.Note("uploads without room", $"  {machine} ends an upload; {Describe(machine)}");
        var facts = GetFacts(machine);
        if (machine.Process?.ListHolds() is not { } list || list.Groups.Any(SpaceUseText.StopsCollections))
            return;

        // The grace is the one entry of the list that has to yield. Check 32 shows that the others end.
        var removed = machine.Repo.Pins.Where(content => IsInGrace(machine, content) && facts.LastNeeded[content] + ReactionTime < Now
            && SpaceOracle.FindReason(machine, content) is null or SpareReason.Grace);
        if (machine.Repo.Bytes - machine.Repo.GetBytesKeptOnlyBy([.. removed]) < machine.Disk.StorageMax)
            cluster.Fail($"check 14: {machine} has ended an upload that would have had room without its removed content");
    }

    private static bool IsListed(Machine machine, Content content) => machine.Replica?.State.Contains(content.Root.Cid) == true;

    private static bool IsAllocated(Machine machine, Content content) =>
        machine.Replica?.State.Find(content.Root.Cid) is { } pin && !pin.IsRemoteFor(machine.Id);

    private static string ToBlocks(long bytes) => $"{bytes / Content.BlockBytes} blocks";

    private static string Describe(Machine machine) => $"it stores {ToBlocks(machine.Repo.Bytes)} of {ToBlocks(machine.Disk.StorageMax)}";

    private bool IsRecent(Dictionary<Content, TimeSpan> times, Content content, TimeSpan period) =>
        times.TryGetValue(content, out var time) && cluster.Scheduler.RunningTime < time + period;

    private bool WouldHelp(Machine machine, Facts facts)
    {
        var repo = machine.Repo;
        var limit = machine.Disk.StorageMax;
        var room = limit - repo.Bytes;
        if (room >= limit / 10 && facts.Rejected.Count == 0)
            return HasHadFullDisk(machine);
        var reachable = room + repo.Pins.Where(content => !IsListed(machine, content)).Sum(content => content.Bytes)
            + repo.DirectPins.Where(content => !IsListed(machine, content)).Sum(content => content.Root.Size);
        var helpsAdds = HasHadFullDisk(machine) || (room < limit / 10 && reachable > 0);
        if (helpsAdds)
            return true;

        // Some of the rejected pins must fit together afterwards, and not before.
        List<(long Least, long Most)> needs = [(0, 0)];
        foreach (var (content, missing) in facts.Rejected.Where(each => IsAllocated(machine, each.Key)))
            needs.AddRange(needs.ConvertAll(need => (need.Least + missing, need.Most + content.Bytes)));
        return needs.Exists(need => need.Most > room && need.Least <= reachable);
    }

    private bool IsInGrace(Machine machine, Content content) => !IsListed(machine, content)
        && GetFacts(machine).LastHeld.TryGetValue(content, out var lastHeld) && Now < lastHeld + Grace;

    /// <summary>The facts of a machine begin again when one of its disks is replaced.</summary>
    private Facts GetFacts(Machine machine) =>
        _facts.TryGetValue(machine, out var facts) && facts.Repo == machine.Repo && facts.Folder == machine.Folder
            ? facts
            : _facts[machine] = new Facts(machine.Repo, machine.Folder);

    private sealed record Facts(SimRepo Repo, string Folder)
    {
        /// <summary>The last time at which each pinned content was seen allocated to the machine. Its grace began no earlier.</summary>
        public Dictionary<Content, TimeSpan> LastHeld { get; } = [];

        /// <summary>The same times, also for the copies that have moved away since.</summary>
        public Dictionary<Content, TimeSpan> LastWanted { get; } = [];

        /// <summary>The last time at which each, or an update that needs it, was seen in the pinset, even if only for a moment.</summary>
        public Dictionary<Content, TimeSpan> LastNeeded { get; } = [];

        public Dictionary<Content, TimeSpan> LastMarked { get; } = [];

        public Dictionary<Content, TimeSpan> LastSpare { get; } = [];

        /// <summary>The pins that were rejected for lack of room, with the least that they have lacked.</summary>
        public Dictionary<Content, long> Rejected { get; } = [];

        public TimeSpan LastUseful { get; set; } = TimeSpan.MinValue;
    }
}
