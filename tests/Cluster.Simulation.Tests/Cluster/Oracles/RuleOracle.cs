using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Gives the machines their tags, and checks the placement rules "only zone=eu" and "one per org" against them.</summary>
internal sealed class RuleOracle(SimCluster cluster)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);
    private static readonly TimeSpan QuietTime = TimeSpan.FromSeconds(20);

    /// <summary>All tags that each machine has had. A writer may know any of them.</summary>
    private readonly Dictionary<Machine, List<(string Zone, string Org)>> _tags = cluster.Members.Index().ToDictionary(
        each => each.Item, each => new List<(string, string)> { (each.Index % 3 == 0 ? "us" : "eu", $"org{each.Index / 2}") });

    private readonly HashSet<(Content, Machine)> _formerHolders = [];
    private readonly HashSet<Content> _ruled = [];
    private readonly Dictionary<Content, int> _writes = [];

    /// <summary>Followers that store the content would be admitted by no rule.</summary>
    public bool IsActive => cluster.Has(RunFeature.Rules) && !cluster.Has(RunFeature.Followers);

    /// <summary>Returns the tags that a machine publishes. A follower claims to be welcome everywhere.</summary>
    public (string Zone, string Org) GetTags(Machine machine) => machine.IsFollower ? ("eu", $"{machine}") : _tags[machine][^1];

    public bool HasHadRule(Content content) => _ruled.Contains(content);

    /// <summary>Returns the copies that a wish gets. One for all peers takes the factors of a pin that has a rule.</summary>
    public int LimitCopies(Content content, int wanted) =>
        wanted == Wish.AllPeers && HasHadRule(content) && cluster.Machines[0].Replica?.State.Find(content.Root.Cid) is { } pin
            ? Wish.ToCopies(pin.Options.Replication.Minimum)
            : wanted;

    /// <summary>A new request has the factors of the one that it replaces, which a rule may have given to that.</summary>
    public void OnReplacing(Content old, Content successor)
    {
        if (HasHadRule(old))
            _ruled.Add(successor);
    }

    public Task ChangeTagsAsync()
    {
        var machine = cluster.Choices.Pick([.. _tags.Keys]);
        _tags[machine].Add((cluster.Choices.Pick(["eu", "us"]), $"org{cluster.Choices.Next(3)}"));
        cluster.Note("changes of tags", $"{machine} gets the tags {GetTags(machine)}");
        return Task.CompletedTask;
    }

    /// <summary>Checks the operations that a peer is about to commit.</summary>
    public void CheckWrite(Machine writer, IEnumerable<StateOperation> operations)
    {
        foreach (var operation in operations)
        {
            var before = writer.Replica!.State.Find(operation.Cid);
            var after = operation.Kind == StateOperationKind.Strengthen ? ClaimRule.Strengthen(before, operation.Pin!)
                : operation.Kind == StateOperationKind.Reallocate ? operation.Change!.ApplyTo(before)
                : operation.Pin;
            if (after is null || cluster.Contents.FirstOrDefault(each => each.Root.Cid == operation.Cid) is not { } content)
                continue;

            // An undo returns a pin to its former holders, and an upload leaves through the peers that have received it.
            var holders = cluster.Machines.FindAll(machine => !after.IsRemoteFor(machine.Id));
            var added = holders.Where(machine => _formerHolders.Add((content, machine))).Intersect(ListStaying(after)).ToList();
            _writes[content] = _writes.GetValueOrDefault(content) + 1;

            // Requests that have crossed a rule on their way can put a pin on all peers, but no single write may.
            if (before is null && after.IsOnAllPeers && operation.Kind == StateOperationKind.Pin && !RequestedContent.IsMarked(after))
                added = holders;
            if (!PlacementKeys.AreIn(after.Options.Metadata))
                continue;
            _ruled.Add(content);
            cluster.Count("writes under a rule");
            if (added.Find(machine => before?.IsRemoteFor(machine.Id) != false && IsForbidden(machine, after)) is { } forbidden)
                cluster.Fail($"check 25: {writer} gives {content} to {forbidden}, which its rule forbids", content);
            if (operation.Kind == StateOperationKind.Reallocate && LosesHolder(content, before!, after))
                cluster.Fail($"check 26: {writer} leaves {content} with fewer holders, although all were well", content);
        }
    }

    /// <summary>Returns the check that the commit of an upload must pass: new content obeys the rule of its base.</summary>
    public Action WatchUpload(Machine writer, Content content, Ipld.Cid earlier, string? owner)
    {
        var state = writer.Replica!.State;
        var first = FindBase();
        return () =>
        {
            if (first is null || FindBase() is not { } last || last.Timestamp != first.Timestamp || _writes.GetValueOrDefault(content) != 1
                || state.Find(content.Root.Cid) is not { } pin)
            {
                return;
            }

            cluster.Count("uploads on a base with a rule");
            var judged = pin with { Options = last.Options };
            if ((pin.IsOnAllPeers ? cluster.Machines : ListStaying(pin)).Find(machine => IsForbidden(machine, judged)) is { } forbidden)
                cluster.Fail($"check 25: {writer} gives {content} to {forbidden}, which the rule of its base forbids", content);
        };

        Pin? FindBase() => IsActive && earlier.IsDefined && (owner is null || state.Owners.GetCharge(owner, earlier).Requests > 0)
            && state.Find(earlier) is { } pin && PlacementKeys.AreIn(pin.Options.Metadata) ? pin : null;
    }

    /// <summary>Waits until the peers are quiet and report every broken rule. Then all get tags that suit every rule.</summary>
    public async Task CheckAtRestAsync()
    {
        var end = cluster.Scheduler.Now + Patience;
        while (await FindUnrestAsync() is { } reason)
        {
            if (cluster.Scheduler.Now > end)
                cluster.Fail($"check 26: {reason}");
        }

        foreach (var (machine, tags) in _tags)
            tags.Add(("eu", $"{machine}"));
    }

    private static bool Has(Pin pin, string key) => pin.Options.Metadata?.ContainsKey(key) == true;

    private List<Machine> ListStaying(Pin pin) =>
        cluster.Machines.FindAll(machine => pin.IsAllocatedTo(machine.Id) && !pin.LeavingPeers.Contains(machine.Id));

    private bool IsForbidden(Machine machine, Pin pin)
    {
        if (machine.IsFollower || (Has(pin, PlacementKeys.Only) && _tags[machine].TrueForAll(tags => tags.Zone != "eu")))
            return true;

        // A holder that is lost or in the wrong zone stays only for lack of a replacement, and keeps no peer of its org out.
        return Has(pin, PlacementKeys.OnePer) && _tags[machine] is [var own] && ListStaying(pin).Exists(other => other != machine
            && !cluster.Oracle.IsDisturbed(other) && _tags.GetValueOrDefault(other) is [var tags] && tags.Org == own.Org
            && (tags.Zone == "eu" || !Has(pin, PlacementKeys.Only)));
    }

    private bool LosesHolder(Content content, Pin before, Pin after) => !after.HasUserAllocations && ListStaying(before) is var holders
        && holders.TrueForAll(machine => machine.Repo.Keeps(content) && !cluster.Oracle.IsDisturbed(machine))
        && after.Allocations!.Count - after.LeavingPeers.Count < Math.Min(holders.Count, after.Options.Replication.Maximum);

    private async Task<string?> FindUnrestAsync()
    {
        var peer = cluster.PickPeer()!;
        var position = peer.Consensus.GetPosition();
        await cluster.Scheduler.DelayAsync(QuietTime);
        using var call = new Api.CopyService.CopyServiceClient(peer.Channel).StreamCopies(new());
        var reported = new HashSet<string>();
        while (await call.ResponseStream.MoveNext(CancellationToken.None))
            reported.UnionWith(call.ResponseStream.Current.Pins.Where(pin => pin.RuleProblems.Count > 0).Select(pin => pin.Cid));
        if (!position.SequenceEqual(peer.Consensus.GetPosition()))
            return "the peers are still writing";
        foreach (var content in cluster.Contents.Where(each => peer.Consensus.State.Find(each.Root.Cid) is { } pin && IsBroken(pin)))
        {
            if (!reported.Contains(content.Root.Cid.ToString()))
                return $"{peer.Machine} does not report that {content} breaks its rule";
            cluster.Count("broken rules that were reported");
        }

        return null;
    }

    private bool IsBroken(Pin pin)
    {
        var tags = (pin.IsOnAllPeers ? cluster.Machines : ListStaying(pin)).ConvertAll(GetTags);
        return (Has(pin, PlacementKeys.Only) && tags.Exists(each => each.Zone != "eu"))
            || (Has(pin, PlacementKeys.OnePer) && tags.DistinctBy(each => each.Org).Count() < tags.Count);
    }
}
