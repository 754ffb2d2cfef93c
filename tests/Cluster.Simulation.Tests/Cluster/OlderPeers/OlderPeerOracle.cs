using Libp2p;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Checks that no write of ours makes a peer of v1.1.6 unpin the last copy of wanted content. Its own writes are excused, and so are
/// concurrent ones, because their winner cannot have known the holders.
/// </summary>
internal sealed class OlderPeerOracle(SimCluster cluster)
{
    private readonly Dictionary<(Machine Machine, Content Content), string> _shown = [];
    private readonly Dictionary<Content, string> _latest = [];
    private readonly HashSet<(Content Content, string Version)> _seen = [];
    private readonly HashSet<Content> _contested = [];

    /// <summary>The running time of the first write that a peer of v1.1.6 did not have. It may act on that write much later.</summary>
    private readonly Dictionary<Content, TimeSpan> _writtenAt = [];

    /// <summary>The peers of v1.1.6, including a destroyed one, which the others go on remembering.</summary>
    public IReadOnlyList<PeerId> Ids { get; } = [.. cluster.Machines.Where(machine => machine.IsOlder).Select(machine => machine.Id)];

    /// <summary>Whether they run without <c>disable_repinning</c>, against the advice of the manual.</summary>
    public bool Repins { get; set; } = StepRandom.Derive(cluster.Seed, "repinning of v1.1.6").OneIn(3);

    /// <summary>Called after each write of any peer. A new winner is concurrent unless it follows the latest one of all peers.</summary>
    public void Observe(Machine machine)
    {
        foreach (var content in Ids.Count > 0 && machine.Replica is not null ? cluster.AllContents : [])
        {
            var before = _shown.GetValueOrDefault((machine, content), "");
            var version = new OlderReplica(machine).GetVersion(content);
            _shown[(machine, content)] = version;
            if (version.Length == 0 || !_seen.Add((content, version)))
                continue;
            if (before != _latest.GetValueOrDefault(content, ""))
                _contested.Add(content);
            if (cluster.Machines.Exists(older => older.IsOlder && IsCurrent(older, content)))
                _writtenAt[content] = cluster.Scheduler.RunningTime;
            _latest[content] = version;
        }
    }

    /// <summary>Returns whether only a peer of v1.1.6, which sends no replacement, can have a rotten block whole.</summary>
    public bool PreventsHealing(Content content) => Ids.Count > 0 && content.Blocks.Any(block =>
        cluster.Machines.Exists(machine => machine.Repo.Has(block) && !machine.Repo.HasWhole(block))
        && cluster.Machines.TrueForAll(machine => machine.IsOlder || !machine.Repo.HasWhole(block)));

    /// <summary>Called before a peer of v1.1.6 writes a pin.</summary>
    public void OnWriting(Content content)
    {
        _contested.Add(content);
        cluster.Oracle.SetSettledHolders(content, []);
    }

    public void OnUnpinned(Machine machine, Content content, bool wasKept)
    {
        var oracle = cluster.Oracle;
        cluster.Count("unpins by v1.1.6");
        oracle.OnUnpinned(machine, content, wasKept);
        if (!wasKept || oracle.CountCopies(content) > 0)
            return;
        if (oracle.GetLedger(content).IsProtected && !cluster.Excuses.Apply(Excuse.ContestedWrite, content, _contested.Contains(content))
            && !oracle.IsLossExcused(content, _writtenAt.GetValueOrDefault(content)))
        {
            cluster.Fail($"check 40: a write of ours has made {machine}, which runs v1.1.6, unpin the last copy of {content}", content);
        }

        oracle.ForgetCopies(content);
    }

    private bool IsCurrent(Machine older, Content content) =>
        _shown.GetValueOrDefault((older, content), "") == _latest.GetValueOrDefault(content, "");
}
