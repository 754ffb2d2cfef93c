namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Checks that the bytes of an acknowledged upload or restore are whole on as many disks as it promised, that users pay for the blocks
/// that they keep, and that abandoned pieces go.
/// </summary>
internal sealed class UploadOracle(SimCluster cluster)
{
    private readonly Dictionary<Content, Attempt> _attempts = [];
    private readonly HashSet<string?> _acknowledged = [];
    private readonly List<ClientRun> _runs = [];

    /// <summary>Whether all pieces have had the time to expire.</summary>
    public bool HavePiecesExpired { get; set; }

    /// <summary>Notes the start of the request that commits a content. Damage from before it excuses nothing.</summary>
    public void Begin(Content content)
    {
        if (cluster.Oracle.GetLedger(content).Running.Count <= 1 || !_attempts.ContainsKey(content))
            _attempts[content] = new([], [], []);
    }

    /// <summary>Notes the start of a command that sends a delta. Any hash from now on is proof enough for it.</summary>
    public ClientRun BeginRun(Content content)
    {
        _runs.Add(new(content, []));
        return _runs[^1];
    }

    public void EndRun(ClientRun run) => _runs.Remove(run);

    /// <summary>Called when a holder relies on earlier hashes for blocks that are bad by now. Only faults of the run excuse that.</summary>
    public void OnDamageSkipped(Machine machine, Content content, List<SimBlock> blocks)
    {
        if (_runs.Exists(run => run.Content == content && blocks.TrueForAll(block => run.Faults.Contains((machine, block)))))
            _attempts.GetValueOrDefault(content)?.Excused.Add(machine);
    }

    public void OnReceived(Content content, string uploadId) => _attempts.GetValueOrDefault(content)?.UploadIds.Add(uploadId);

    /// <summary>Notes the holders that a peer has recorded. A later move may replace them, once others confirm their copies.</summary>
    public void OnCommitted(PeerProcess peer, Content content)
    {
        var pin = peer.Consensus.State.Find(content.Root.Cid);
        _attempts[content].Recorded.UnionWith(cluster.Machines.Where(machine => pin?.IsRemoteFor(machine.Id) != true));
    }

    /// <summary>Called before a fault takes one block or all blocks of a machine, which may have just vouched for its copy.</summary>
    public void OnFailing(Machine machine, SimBlock? block = null)
    {
        foreach (var run in _runs)
            run.Faults.UnionWith(run.Content.Blocks.Where(each => block is null || each == block).Select(each => (machine, each)));
        var isBeingReceived = block is not null && machine.Process?.Connector.IsReceiving(block) == true;
        foreach (var (content, attempt) in _attempts)
        {
            if ((block is null || content.Blocks.Contains(block)) && (isBeingReceived || MayVouch(machine, content)))
                attempt.Excused.Add(machine);
        }
    }

    /// <summary>A short life may end during the upload. No earlier unpin is an excuse, however late it arrives.</summary>
    public void OnUnpinning(Machine machine, Content content)
    {
        var isCommitted = _attempts.GetValueOrDefault(content)?.Recorded.Count > 0;
        if (isCommitted && (machine.ReleasesAtOnce || !cluster.Oracle.GetLedger(content).IsWantedWhole) && machine.Repo.Secures(content))
            _attempts.GetValueOrDefault(content)?.Excused.Add(machine);
    }

    /// <summary>Returns whether some machine has lost its copy during the running request, and is excused for that.</summary>
    public bool HasExcuse(Content content) => _attempts.GetValueOrDefault(content)?.Excused.Count > 0;

    /// <summary>Checks an acknowledgement. A copy counts only on a recorded holder, because no other peer would keep it.</summary>
    public void CheckAcknowledged(PeerProcess peer, Content content, int minCopies)
    {
        OnCommitted(peer, content);
        var attempt = _attempts[content];
        _attempts.Remove(content);
        _acknowledged.UnionWith(attempt.UploadIds);

        var whole = cluster.Machines.Where(machine => MayVouch(machine, content)).Union(attempt.Excused).ToList();
        var recorded = whole.Count(machine => attempt.Recorded.Contains(machine) || attempt.Excused.Contains(machine));
        var promised = minCopies == Wish.AllPeers ? 1 : minCopies;
        var present = attempt.Recorded.Intersect(cluster.Machines).Count(machine => MayVouch(machine, content));
        if (present >= promised || cluster.Excuses.Apply(Excuse.LossDuringUpload, content, recorded >= promised))
            return;
        cluster.Fail(
            $"check 16: {peer.Machine} has acknowledged {promised} copies of {content}, but it is whole on [{string.Join(' ', whole)}] "
            + $"and allocated to [{string.Join(' ', attempt.Recorded)}]",
            content);
    }

    /// <summary>Checks an acknowledgement beside other calls, which may have changed the holders and lowered the factor to one.</summary>
    public void CheckOverlapped(PeerProcess peer, Content content)
    {
        var isWhole = cluster.Machines.Exists(machine => MayVouch(machine, content));
        if (!isWhole && !cluster.Excuses.Apply(Excuse.LossDuringUpload, content, HasExcuse(content)))
            cluster.Fail($"check 16: {peer.Machine} has acknowledged {content}, but it is whole nowhere", content);
    }

    /// <summary>Called before a peer pins an upload whose record is lost. That write races with all calls for the content.</summary>
    public void OnRecovering(Machine machine, Content content)
    {
        cluster.Note("uploads recovered", $"  {machine} pins its upload of {content}", content);
        cluster.Oracle.GetLedger(content).Doubt();
        foreach (var file in cluster.Files.Where(file => file.Parts.Contains(content)))
            file.MayLeaveShards = true;
    }

    /// <summary>Checks that the connector does not take the last good copy of an acknowledged upload for an unfinished one.</summary>
    public void OnSwept(Machine machine, Content content, string? uploadId)
    {
        cluster.Note("uploads swept", $"  {machine} sweeps its upload of {content}", content);
        if (_acknowledged.Contains(uploadId))
            cluster.Oracle.OnUnpinned(machine, content, wasKept: true);
    }

    /// <summary>Returns a charge that is wrong or a piece that is left; null if there is none.</summary>
    public string? FindUnsettled()
    {
        foreach (var machine in cluster.Machines)
        {
            var state = machine.Replica!.State;
            foreach (var owner in cluster.HasVersions && !machine.IsFollower ? Users.Owners : [])
            {
                if (state.Owners.GetUsage(owner).Bytes is var charged && charged < GetKeptBytes(owner))
                    return $"check 17: {machine} charges {owner} {charged} bytes for {GetKeptBytes(owner)}";
                if (cluster.Deltas.FindExcess(machine, owner) is { } excess)
                    return excess;
            }

            if (HavePiecesExpired && FindPiece(machine) is { } piece
                && !cluster.Excuses.Apply(Excuse.OrphanedRecord, machine, machine.HasOrphanedRecords))
            {
                return $"check 18: {machine} still has {piece}";
            }
        }

        return null;
    }

    /// <summary>Returns a piece that a machine lists or pins. A peer that has lost its pinset keeps what was unpinned meanwhile.</summary>
    public Content? FindPiece(Machine machine) => cluster.Pieces.Find(piece => machine.Replica!.State.Contains(piece.Root.Cid)
        || (machine.Repo.Pins.Contains(piece) && !machine.Repo.Leftovers.Contains(piece)));

    /// <summary>A follower that has received the blocks can delete them at any moment. Only samples find that out.</summary>
    private static bool MayVouch(Machine machine, Content content) => machine.Repo.Secures(content) || machine.IsLying;

    private long GetKeptBytes(string owner) => cluster.Contents
        .Where(content => cluster.Oracle.GetLedger(content) is { IsUncertain: false } ledger
            && ledger.Standing.Any(wish => wish.Payer == owner) && cluster.Oracle.CountCopies(content) > 0)
        .SelectMany(content => content.Blocks).Distinct().Sum(block => block.Size);

    internal sealed record ClientRun(Content Content, HashSet<(Machine, SimBlock)> Faults);

    private sealed record Attempt(HashSet<Machine> Recorded, HashSet<Machine> Excused, List<string> UploadIds);
}
