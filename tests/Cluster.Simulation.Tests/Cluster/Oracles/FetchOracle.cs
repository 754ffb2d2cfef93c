using Cluster.Model.PinningService;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Watches the requests that the cluster gives up because of a quota or a fetch timeout, as their owners would see them on any peer. It
/// checks that no peer had the content, and tells the ledgers that the wish may have ended.
/// </summary>
internal sealed class FetchOracle(SimCluster cluster)
{
    /// <summary>A fetch that completes between the count of copies and the write is given up with the others.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromSeconds(8);

    /// <summary>A count waits for a slow peer, and the reports of the others grow old meanwhile.</summary>
    private static readonly TimeSpan SlowMargin = TimeSpan.FromSeconds(35);

    private readonly HashSet<PinningRequestId> _failed = [];
    private readonly HashSet<Machine> _drained = [];

    /// <summary>The ordinary followers that have had a fault. No peer waits for them, or any of them could suspend all quotas.</summary>
    private readonly HashSet<Machine> _unreliable = [];

    /// <summary>The time at which each tracker has last completed a pin, if that was after the last call for the content.</summary>
    private readonly Dictionary<(Machine Machine, Content Content), TimeSpan> _pinnedAt = [];

    private TimeSpan _margin = Margin;
    private bool _mayLackMembers;

    public void OnPinned(Machine machine, Content content) => _pinnedAt[(machine, content)] = cluster.Scheduler.RunningTime;

    /// <summary>Called before a call for a content. A copy from before may be kept for a wish that has ended.</summary>
    public void OnCalling(Content content)
    {
        CheckFailures();
        cluster.Machines.ForEach(machine => _pinnedAt.Remove((machine, content)));
    }

    /// <summary>A peer with a blank disk knows only the members that it can reach.</summary>
    public void OnReplicaLost() => _mayLackMembers = true;

    /// <summary>A peer whose drain was cancelled is a known member again only after it has stayed for a minute.</summary>
    public void OnDraining(Machine machine) => _drained.Add(machine);

    public void CheckFailures()
    {
        if (!cluster.HasLimits)
            return;
        if (cluster.Machines.Exists(machine => machine.IsSlow))
            _margin = SlowMargin;
        _unreliable.UnionWith(cluster.Machines.Where(machine => machine.ReleasesAtOnce && MayBeUnheard(machine)));
        foreach (var machine in cluster.Machines.Where(machine => machine.Replica is not null))
        {
            using var snapshot = machine.Replica!.State.CreateSnapshot();
            var requests = Users.Owners.SelectMany(owner => snapshot.Owned.ListRequests(owner));
            foreach (var request in requests.Where(request => request.Failure.Length > 0))
                OnFailed(machine, request);
        }
    }

    private bool MayBeUnheard(Machine follower) => _pinnedAt.Keys.Any(pinned => pinned.Machine == follower)
        && (follower is not { Process: not null, IsIpfsUp: true, IsSlow: false, IsLying: false, HasLostBlocks: false }
            || cluster.Members.Any(member => member.Side != follower.Side));

    private void OnFailed(Machine machine, PinningRequest request)
    {
        var content = cluster.Contents.Single(each => each.Root.Cid == request.Cid);
        var ledger = cluster.Oracle.GetLedger(content);

        // A further pin through a peer that does not know of the failure may lose against it.
        var isNew = _failed.Add(request.Id);
        if (isNew || ledger.Standing.Any(wish => wish.Party == request.Owner))
            ledger.BeginRemoval(request.Owner, known: []);
        if (!isNew)
            return;

        var isLate = request.Failure.StartsWith("no part", StringComparison.Ordinal);
        var text = $"{machine} shows that the request of {request.Owner} for {content} has failed: {request.Failure}";
        cluster.Note(isLate ? "fetches that timed out" : "fetches beyond a quota", text, content);
        if (!_mayLackMembers && cluster.Machines.Find(HasLongHad) is { } holder)
            cluster.Fail($"check 15: a request for {content} was given up, although {holder} has all of it", content);

        bool HasLongHad(Machine other) => other.Repo.Keeps(content) && !_drained.Contains(other) && !_unreliable.Contains(other)
            && _pinnedAt.TryGetValue((other, content), out var time) && cluster.Scheduler.RunningTime - time > _margin;
    }
}
