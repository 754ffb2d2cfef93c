using Cluster.Consensus.Copies;
using SpareReason = Cluster.Contracts.Api.V1.SpareReason;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Checks the promises of the cluster by comparing the users' wishes with the blocks on the disks.</summary>
/// <remarks>
/// Only faults, unpins and the destruction of a machine take a copy away. So content stays readable as long as the faults leave one good
/// copy if no unpin, and no destruction that the cluster has agreed to, takes the last one.
/// </remarks>
internal sealed class Oracle(SimCluster cluster)
{
    private readonly Dictionary<Content, Facts> _facts =
        cluster.AllContents.ToDictionary(content => content, _ => new Facts(new(cluster)));
    private readonly HashSet<Machine> _disturbed = [];
    private readonly HashSet<Machine> _drained = [];

    public bool HasLostReplica { get; private set; }

    private TimeSpan Now => cluster.Scheduler.RunningTime;

    public void Add(Content piece) => _facts.Add(piece, new(new(cluster)));

    public Ledger GetLedger(Content content) => _facts[content].Ledger;

    /// <summary>Returns the number of machines on which a content could be read after a garbage collection.</summary>
    public int CountCopies(Content content) => cluster.Machines.Count(machine => machine.Repo.Keeps(content));

    /// <summary>Returns a number that grows whenever a copy of a content comes, goes, rots or is hashed.</summary>
    public int CountChanges(Content content) => _facts[content].Changes;

    public bool HasHadCopy(Content content) => _facts[content].HasHadCopy;

    /// <summary>Notes that a content has lost its last copy on a peer that cannot report that.</summary>
    public void ForgetCopies(Content content) => _facts[content].HasHadCopy = false;

    /// <summary>Returns whether any machine has ever pinned a content, even with damaged blocks.</summary>
    public bool WasPinned(Content content) => _facts[content].WasPinned;

    /// <summary>Returns whether a content without a good copy has lost one on which the cluster was entitled to rely.</summary>
    /// <param name="content">The content.</param>
    /// <param name="decidedAt">The running time at which the cluster gave its last good copy up.</param>
    public bool IsLossExcused(Content content, TimeSpan decidedAt) =>
        cluster.Excuses.Apply(Excuse.ConfirmedCopyFailed, content, decidedAt < _facts[content].ExcusedUntil)
        || cluster.Excuses.Apply(Excuse.RotAfterHash, content, HasHashedCopy(content));

    public void ExpireWishes()
    {
        foreach (var facts in _facts.Values)
            facts.Ledger.Expire();
        cluster.Sites.ExpireVersions();
    }

    public bool IsDisturbed(Machine machine) => _disturbed.Contains(machine);

    /// <summary>Notes the machines that have no reason to give up their copies of a content. Any later call for it passes none.</summary>
    public void SetSettledHolders(Content content, IEnumerable<Machine> holders) => _facts[content].SettledHolders = [.. holders];

    /// <summary>Notes that a fault or an order gives the cluster a reason to move copies off some machines.</summary>
    public void OnDisturbed(IEnumerable<Machine> machines) => _disturbed.UnionWith(machines);

    public void OnDraining(Machine machine)
    {
        OnDisturbed([machine]);
        _drained.Add(machine);
        cluster.Deletions.OnMemberForgotten();
        cluster.Fetches.OnDraining(machine);
    }

    /// <summary>
    /// Gives up the promises for content with an expiry if a clock is ahead on a peer that is the whole cluster by itself. That is so when
    /// all other peers have been drained and it reaches none of them.
    /// </summary>
    public void ExcuseLoneClock()
    {
        if (!cluster.Machines.Exists(machine => machine.ClockError > TimeSpan.Zero && IsAlone(machine)))
            return;
        foreach (var (content, facts) in _facts.Where(each => each.Value.Ledger.WillExpire))
        {
            cluster.Excuses.Apply(Excuse.LoneClock, content);
            facts.Ledger.Doubt();
        }

        bool IsAlone(Machine machine) => _drained.Count(other => other != machine) == cluster.Settings.Peers - 1
            && machine.Process is { } process && !cluster.Network.GetNeighbors(process).Any();
    }

    public void OnPinned(Machine machine, Content content)
    {
        _facts[content].Changes++;
        _facts[content].WasPinned = true;
        _facts[content].HasHadCopy |= machine.Repo.Keeps(content);
        cluster.Fetches.OnPinned(machine, content);
        cluster.Note("pins", $"  {machine} pins {content}", content);
    }

    /// <summary>Checks that an unpin takes neither the last copy of wanted content, nor one that had no reason to move.</summary>
    public void OnUnpinned(Machine machine, Content content, bool wasKept)
    {
        var facts = _facts[content];
        facts.Changes++;
        cluster.Note("unpins", $"  {machine} unpins {content}", content);
        CheckRoot(machine, content);
        cluster.Deltas.OnUnpinned(machine, content);
        if (!facts.Ledger.IsProtected)
        {
            var mayBeNeeded = facts.Ledger.IsWanted || cluster.Updates.IsNeeded(content);
            if (wasKept && !machine.ReleasesAtOnce && mayBeNeeded && IsLost(content))
            {
                cluster.Deletions.CheckLastCopy(machine, content);
                cluster.Updates.CheckLastCopy(machine, content);
            }

            // A direct pin has won against the recursive one. A later recursive pin is a first fetch again, as after an unpin.
            facts.HasHadCopy &= !machine.Repo.DirectPins.Contains(content) || CountCopies(content) > 0;
            return;
        }

        cluster.Count("releases of wanted content");
        if (wasKept && IsLost(content) && !cluster.Excuses.Apply(Excuse.ReleaseWithoutConfirmation, content, machine.ReleasesAtOnce))
            cluster.Fail($"check 1: {machine} has unpinned the last good copy of {content}, which is still wanted", content);
        if (facts.SettledHolders.Contains(machine) && !_disturbed.Contains(machine))
            cluster.Fail($"check 1: {machine} has given up {content}, although it was well and with the majority all the time", content);
    }

    /// <summary>Checks that the end of a direct pin does not take the last root block of wanted content.</summary>
    public void OnRootUnpinned(Machine machine, Content content)
    {
        cluster.Note("unpins", $"  {machine} unpins the root of {content}", content);
        CheckRoot(machine, content);
    }

    /// <summary>Called before the result of a hashing is stored.</summary>
    public void OnHashing(Machine machine, Content content, bool isWhole)
    {
        _facts[content].Changes++;
        cluster.Scrubs.OnHashing(machine, content);
        if (!isWhole && machine.Repo.LastChecks.GetValueOrDefault(content))
            OnCopyFailed(content);
    }

    public void OnHealed(Machine machine, Content content)
    {
        cluster.Note("blocks healed", $"  {machine} heals {content}", content);
        OnBlocksChanged();
    }

    /// <summary>Notes a change of the disks that no unpin has made.</summary>
    public void OnBlocksChanged()
    {
        foreach (var facts in _facts.Values)
            facts.Changes++;
    }

    /// <summary>Called before a fault destroys the disk of an IPFS daemon.</summary>
    public void OnIpfsDiskFailing(Machine machine)
    {
        cluster.Uploads.OnFailing(machine);
        cluster.Deletions.OnDamage(machine);
        machine.HasLostBlocks = true;
        OnBlocksChanged();
        foreach (var content in machine.Repo.Pins.Concat(machine.Repo.DirectPins))
            OnCopyFailed(content);
    }

    public void OnReplicaLost()
    {
        HasLostReplica = true;
        foreach (var facts in _facts.Values)
            facts.Ledger.OnReplicaLost();
        cluster.Deletions.OnMemberForgotten();
        cluster.Fetches.OnReplicaLost();
    }

    /// <summary>Notes the start of a question to a peer. Its answer covers the contents whose calls the peer knows by now.</summary>
    public Question BeginQuestion(Machine asked) => new(
        _facts.Where(each => each.Value.Ledger.IsProtected && each.Value.Ledger.IsKnownTo(asked))
            .ToDictionary(each => each.Key, each => (each.Value.Ledger.Version, each.Value.Changes)),
        [.. _facts.Keys.Where(content => !cluster.Machines.Exists(machine => machine.Repo.Keeps(content)))],
        [.. cluster.Machines.SelectMany(machine => machine.Repo.Pins
            .Where(content => !machine.Repo.Keeps(content) && SeemsToKeep(machine, content)).Select(content => (machine, content)))]);

    /// <summary>Destroys a machine that the cluster has called safe to stop, and checks that no content goes with it.</summary>
    public void CheckDestruction(Question question, Machine machine, Action destroy)
    {
        // A fetch can complete the very first copy between the check and its answer, which no check can prevent.
        var held = GetCovered(question).Except(question.WithoutCopy).Where(machine.Repo.Keeps).ToList();
        var spare = held.FindAll(content => IsUnreportedSpare(question, machine, content));
        var failed = held.FindAll(content => IsFailedUpload(machine, content));
        var vouched = held.Except(spare).Except(failed).ToList();
        foreach (var content in held.Except(vouched).Where(content => CountCopies(content) == 1))
            cluster.Excuses.Apply(spare.Contains(content) ? Excuse.UnreportedSpare : Excuse.FailedUpload, content);
        foreach (var content in machine.Repo.Pins.Concat(machine.Repo.DirectPins).Except(vouched))
            OnCopyFailed(content);
        OnBlocksChanged();
        cluster.Uploads.OnFailing(machine);
        cluster.Deletions.OnDamage(machine);
        destroy();
        foreach (var content in vouched.Where(IsLost))
            cluster.Fail($"check 2: {machine} was called safe to stop, but it had the last good copy of {content}", content);
    }

    /// <summary>
    /// Checks that the bytes are there after <c>health copies</c> has passed. It counts rot as a copy until a scrub finds it.
    /// </summary>
    public void CheckHealthy(Question question, int reportingPeers)
    {
        foreach (var content in GetCovered(question))
        {
            var facts = _facts[content];
            if (!facts.HasHadCopy || facts.Changes != question.Contents[content].Changes)
                continue;
            var copies = cluster.Machines.Count(machine => SeemsToKeep(machine, content));

            // A pin on all peers needs no copy on a peer that is down.
            var needed = facts.Ledger.MinCopies == Wish.AllPeers ? 1 : facts.Ledger.MinCopies;

            // It stays on all peers after that wish has ended, for as long as too few are left for the factor of the other wishes.
            if (facts.Ledger.WasOnAllPeers)
                needed = Math.Min(needed, reportingPeers);
            if (copies < needed)
                cluster.Fail($"check 3: health copies has passed, but {content} has {copies} of {needed} copies", content);
        }
    }

    /// <summary>Returns a content that lacks copies or still takes space, with the reason. Null if the cluster has done its work.</summary>
    public (Content Content, string Reason)? FindUnfinished()
    {
        foreach (var (content, ledger) in cluster.AllContents.Except(cluster.Pieces).Select(content => (content, GetLedger(content))))
        {
            var copies = ledger.IsWantedAsRoot ? CountRoots(content) : ledger.IsWantedWhole ? CountCopies(content) : 0;
            var wanted = ledger.IsWanted ? cluster.Rules.LimitCopies(content, ledger.MinCopies) : 0;
            if (ledger.IsWanted && CountPossibleCopies(wanted) is var needed && copies > 0 && copies < needed
                && !cluster.Excuses.Apply(Excuse.OlderPeerHealsNothing, content, cluster.OlderPeers.PreventsHealing(content)))
            {
                return (content, $"{content} has {copies} of {needed} copies");
            }

            if (ledger.IsUnwanted && cluster.Machines.Find(machine => HasYetToUnpin(machine, content)) is { } holder)
                return (content, $"{holder} still pins {content}, which no party wants");
        }

        return null;
    }

    private static bool SeemsToKeep(Machine machine, Content content) =>
        machine.Repo.Keeps(content) || (machine.Repo.Pins.Contains(content) && machine.Repo.LastChecks.GetValueOrDefault(content, true));

    /// <summary>
    /// A pin that has moved off a silent peer is not hashed for its sake while it seems to have its copies. The check counts those at its
    /// start, and may then wait for the hashes of other pins.
    /// </summary>
    private bool IsUnreportedSpare(Question question, Machine machine, Content content) =>
        (machine.Process is null || !machine.IsIpfsUp || cluster.Network.Cut is not null)
        && cluster.Members.Any(member => member.Replica?.State.Find(content.Root.Cid) is { } pin && pin.IsRemoteFor(machine.Id)
            && cluster.Machines.Count(other => other != machine
                && (SeemsToKeep(other, content) || question.UnnoticedRot.Contains((other, content)))) >= pin.Options.Replication.Minimum);

    /// <summary>A drain vouches for the pins of its peer. What a failed upload has left before that peer died is none of them.</summary>
    private bool IsFailedUpload(Machine machine, Content content) =>
        machine.Process is null && machine.Repo.Uploads.Contains(content) && GetLedger(content).WasUnusedAt(machine.KilledAt)
        && !cluster.Members.Any(member => member.Replica?.State.Find(content.Root.Cid)?.Allocations?.Contains(machine.Id) == true);

    /// <summary>
    /// Check 32 judges the pins that a peer does not remove by itself: those that its list shows waiting for an update, and those without
    /// a row, which an upload or an absent disk has left. Whether the pinset may still list the content is a matter of checks 7 and 10.
    /// </summary>
    private bool HasYetToUnpin(Machine machine, Content content) =>
        (machine.Repo.Pins.Contains(content) || machine.Repo.DirectPins.Contains(content))
        && (machine.Replica!.State.Contains(content.Root.Cid)
            ? !WaitsForList(content) && !cluster.Claims.IsNeededBase(machine, content)
            : machine.Process?.FindRow(content) is not null && SpaceOracle.FindReason(machine, content) != SpareReason.Update);

    /// <summary>No part of any sharded file is removed while a file that is still wanted has no readable list, which may name it.</summary>
    private bool WaitsForList(Content content) => cluster.Files.Any(file => file.Parts.Contains(content))
        && cluster.Files.Any(file => GetLedger(file.Root).MayBePinned && CountCopies(file.List) == 0);

    /// <summary>Returns how many of the wanted copies have a machine. A follower that has failed a sample gets none for a day.</summary>
    public int CountPossibleCopies(int wanted)
    {
        var honest = cluster.Machines.Where(machine => !machine.IsLying && !machine.IsVolunteer);
        return wanted == Wish.AllPeers ? honest.Count() : Math.Min(wanted, honest.Count(MayReceive));

        bool MayReceive(Machine machine) => machine.IsFollower
            ? !(machine.HasLostBlocks && cluster.Members.Any(member => member.Process!.Get<SampleMisses>().IsFailing(machine.Id)))
            : !cluster.Settings.Cluster.PinOnlyOnUntrustedPeers;
    }

    private int CountRoots(Content content) => cluster.Machines.Count(machine => machine.Repo.KeepsRoot(content));

    /// <summary>Brings the ledgers up to date after an unpin, and checks the promise of a direct pin.</summary>
    private void CheckRoot(Machine machine, Content content)
    {
        ExcuseLoneClock();
        cluster.Fetches.CheckFailures();
        var facts = _facts[content];
        if (facts.Ledger is { IsRootProtected: true, IsProtected: false } && CountRoots(content) == 0
            && !cluster.Excuses.Apply(Excuse.ReleaseWithoutConfirmation, content, machine.ReleasesAtOnce)
            && !cluster.Excuses.Apply(Excuse.ConfirmedCopyFailed, content, Now < facts.ExcusedUntil))
        {
            cluster.Fail($"check 1: {machine} has unpinned the last root block of {content}, which is still wanted", content);
        }
    }

    private IEnumerable<Content> GetCovered(Question question)
    {
        // The cluster may have given up a request since the ledgers were last brought up to date. Check 15 judges that decision.
        cluster.Fetches.CheckFailures();
        return question.Contents.Where(each => GetLedger(each.Key) is { IsProtected: true, IsBusy: false } ledger
            && ledger.Version == each.Value.Version).Select(each => each.Key);
    }

    /// <summary>Returns whether no good copy is left, and none has failed that the cluster was entitled to rely on.</summary>
    private bool IsLost(Content content) => CountCopies(content) == 0 && !IsLossExcused(content, Now);

    private bool HasHashedCopy(Content content) =>
        cluster.Machines.Exists(machine => machine.Repo.Pins.Contains(content) && machine.Repo.LastChecks.GetValueOrDefault(content));

    /// <summary>Notes that a copy has failed which may just have been confirmed to another peer.</summary>
    private void OnCopyFailed(Content content) =>
        _facts[content].ExcusedUntil = Now + cluster.Settings.Tracker.ConfirmationTtl + TimeSpan.FromSeconds(5);

    private sealed record Facts(Ledger Ledger)
    {
        /// <summary>Grows whenever a copy comes, goes, rots or is hashed.</summary>
        public int Changes { get; set; }

        public bool HasHadCopy { get; set; }

        public bool WasPinned { get; set; }

        public TimeSpan ExcusedUntil { get; set; }

        public Machine[] SettledHolders { get; set; } = [];
    }
}

/// <summary>The contents that an answer of a peer must be right about, with their state when it was asked.</summary>
internal sealed record Question(
    Dictionary<Content, (int Version, int Changes)> Contents, HashSet<Content> WithoutCopy, HashSet<(Machine, Content)> UnnoticedRot);
