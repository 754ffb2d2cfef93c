using Cluster.Consensus.Copies;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Crdt;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Checks that no party harms another, by comparing the wishes in the ledgers with the pins that the peers show. It only counts the
/// requests behind a pin, and does not read its writes.
/// </summary>
internal sealed class ClaimOracle(SimCluster cluster)
{
    /// <summary>A replica includes this position unless it is in the middle of a merge.</summary>
    public static readonly byte[] Beginning = ReplicaPosition.FromHeads([]);

    /// <summary>The peers that knew too few members at the last check.</summary>
    private readonly HashSet<Machine> _lackingMembers = [];

    /// <summary>The contents that such a peer did not list, and has not listed since.</summary>
    private readonly HashSet<(Machine Machine, Content Content)> _missedAlone = [];

    /// <summary>Checks that no peer shows less than a wish that it knows, and that no expiry has overlooked a newer wish.</summary>
    public void CheckKept()
    {
        cluster.Oracle.ExcuseLoneClock();
        cluster.Fetches.CheckFailures();
        ExcusePeersWithoutMembers();
        foreach (var (content, ledger) in ListIdle().Where(each => each.Ledger.IsWanted))
        {
            foreach (var machine in cluster.Machines.Where(machine => machine.Replica is not null))
            {
                var pin = Find(machine, content);
                foreach (var wish in ledger.Standing)
                {
                    if (FindShortfall(pin, wish, cluster.Rules.HasHadRule(content)) is { } shortfall
                        && wish.Acknowledgement.IsKnownTo(machine))
                    {
                        cluster.Fail($"check 5: {machine} knows that {wish.Party} wants {content}, but {shortfall}", content);
                    }
                }

                if (pin is null && ledger.IsRenewedFor(machine) && !machine.IsMerging
                    && !cluster.Excuses.Apply(Excuse.PeerWithoutMembers, content, _missedAlone.Contains((machine, content))))
                {
                    cluster.Fail($"check 6: {content} has expired on {machine}, although a majority knew a newer wish", content);
                }
            }
        }
    }

    /// <summary>
    /// Returns a content that a peer lacks, keeps beyond the wishes or does not charge, with the reason. Null if the peers have settled.
    /// </summary>
    public (Content Content, string Reason)? FindUnsettled()
    {
        foreach (var (content, ledger) in ListIdle())
        {
            foreach (var machine in cluster.Machines)
            {
                if (FindDifference(machine, content, ledger) is { } reason)
                    return (content, reason);
            }
        }

        return null;
    }

    private static Pin? Find(Machine machine, Content content) => machine.Replica!.State.Find(content.Root.Cid);

    private static bool IsRequested(Machine machine, Content content) =>
        machine.Replica!.State.Requests.GetTally(content.Root.Cid).Count > 0;

    private static string? FindShortfall(Pin? pin, Wish wish, bool hasHadRule)
    {
        if (pin is null)
            return "does not list it";

        // A wish for all peers takes the factors of a pin that has a placement rule.
        if (Wish.ToCopies(pin.Options.Replication.Minimum) < wish.MinCopies && !(hasHadRule && wish.MinCopies == Wish.AllPeers))
            return $"shows it with the factor {pin.Options.Replication.Minimum}";

        // The root of a sharded file always has the depth 0, because its shards hold the blocks.
        if (pin is { MaxDepth: 0, Type: not PinType.Meta } && !wish.MayBeDirect)
            return "shows it as a direct pin";
        var expiry = DateTimeOffset.FromUnixTimeSeconds(pin.Options.HasExpiry ? pin.Options.ExpireAt.UnixSeconds : 0) - SimClock.Start;
        return pin.Options.HasExpiry && expiry < wish.WantedUntil ? $"lets it expire at {expiry.TotalSeconds}" : null;
    }

    /// <summary>
    /// A peer that has started with a blank disk during a partition takes its own side for a majority. That excuses only what it has
    /// removed before it met the other members.
    /// </summary>
    private void ExcusePeersWithoutMembers()
    {
        _missedAlone.RemoveWhere(each => each.Machine.Replica is not null && Find(each.Machine, each.Content) is not null);
        foreach (var machine in cluster.Machines.Where(static machine => machine is { HasLostPinset: true, Replica: not null }))
        {
            var lacksMembers = KnownMembers.ListStored(machine.Replica!.State.Database).Count < cluster.Settings.Peers;
            if (lacksMembers)
                _lackingMembers.Add(machine);
            else if (!_lackingMembers.Remove(machine))
                continue;
            _missedAlone.UnionWith(ListContents().Where(content => Find(machine, content) is null).Select(content => (machine, content)));
        }
    }

    private string? FindDifference(Machine machine, Content content, Ledger ledger)
    {
        if (Find(machine, content) is not { } pin)
            return ledger.IsWanted ? $"check 5: {machine} does not list {content}, which is still wanted" : null;
        if (ledger.IsUncertain)
            return null;
        if (!ledger.MayBePinned)
            return IsNeededBase(machine, content) ? null : $"check 7: {machine} still lists {content}, which no party wants";
        var maxCopies = Math.Max(ledger.MaxCopies, ledger.InheritedCopies);
        if (IsNeededBase(machine, content))
            maxCopies = Math.Max(maxCopies, ledger.MaxRequestedCopies);
        if (Wish.ToCopies(pin.Options.Replication.Minimum) > maxCopies && !MustStayOnAllPeers(pin, ledger))
            return $"check 7: {machine} shows {content} with the factor {pin.Options.Replication.Minimum}, which no party wants";
        if (machine.Replica!.State.Requests.GetTally(content.Root.Cid).Count is var requests && requests > ledger.MaxRequests)
            return $"check 7: {machine} has {requests} requests for {content}, which is more than were ever made";
        var free = ledger.Standing.FirstOrDefault(wish => wish.Payer is { } payer
            && machine.Replica!.State.Owners.GetCharge(payer, content.Root.Cid).Bytes == 0);

        // A follower accepts no pins, so it keeps no accounts. A peer takes no size from one that has failed its sample.
        // v1.1.6 neither keeps accounts nor reports sizes.
        return free is not null && machine is { IsFollower: false, IsOlder: false }
            && cluster.Machines.Exists(holder => !holder.IsOlder && holder.Repo.Keeps(content) && !IsRightlyDoubted(holder))
            ? $"check 8: {machine} does not charge {free.Payer} for {content}"
            : null;

        bool IsRightlyDoubted(Machine holder) => holder.HasLostBlocks && machine.Process?.Get<SampleMisses>().IsFailing(holder.Id) == true;
    }

    /// <summary>
    /// A hidden request keeps the base of a user's delta, with its factor, for as long as the new root has no copy. An administrator's
    /// unpin of that root does not end this, because the user's request stays.
    /// </summary>
    public bool IsNeededBase(Machine machine, Content content) => IsRequested(machine, content)
        && cluster.Oracle.GetLedger(content).Successors.Exists(
            root => (Find(machine, root) is not null || IsRequested(machine, root)) && cluster.Oracle.CountCopies(root) == 0);

    /// <summary>A pin cannot leave all peers while too few followers are left to be its holders.</summary>
    private bool MustStayOnAllPeers(Pin pin, Ledger ledger) => cluster.Settings.Cluster.PinOnlyOnUntrustedPeers
        && pin.IsOnAllPeers && ledger.WasOnAllPeers && cluster.Oracle.CountPossibleCopies(ledger.MaxCopies) < ledger.MaxCopies;

    private IEnumerable<Content> ListContents() => cluster.Contents.Concat(cluster.Files.Select(file => file.Root));

    private IEnumerable<(Content Content, Ledger Ledger)> ListIdle() => ListContents()
        .Select(content => (Content: content, Ledger: cluster.Oracle.GetLedger(content)))
        .Where(each => !each.Ledger.IsBusy);
}
