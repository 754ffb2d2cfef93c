namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Checks that a scrub of a cluster at rest reads every copy, whatever dates a wrong clock has left behind.</summary>
internal sealed class ScrubOracle(SimCluster cluster)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ReviewTime = TimeSpan.FromMinutes(1);

    private HashSet<(Machine Machine, Content Content)> _unread = [];
    private Dictionary<SimRepo, long> _readsBefore = [];

    /// <summary>A copy counts as read only if each block was read since the scrub began, for whichever copy.</summary>
    public void OnHashing(Machine machine, Content content)
    {
        var repo = machine.Repo;
        if (!repo.Keeps(content) || content.Blocks.All(block => repo.WasReadWholeAfter(block, _readsBefore.GetValueOrDefault(repo))))
            _unread.Remove((machine, content));
    }

    /// <summary>Takes the blocks of a copy that were neither read for its check nor held since an earlier read.</summary>
    public void OnFoundWhole(Machine machine, Content content, IEnumerable<SimBlock> unproven)
    {
        foreach (var block in unproven)
            cluster.Fail($"check 33: {machine} has found {content} whole without a hash of {block.Cid} that counts", content);
    }

    public async Task CheckAsync(Func<Task> scrub)
    {
        // A mark of the saboteur lasts until the next review of spare copies, and a scrub leaves out what is marked.
        for (var end = cluster.Scheduler.Now + ReviewTime; ListHeld().Any(IsMarked) && cluster.Scheduler.Now < end;)
            await cluster.Scheduler.DelayAsync(TimeSpan.FromSeconds(1));
        _unread = [.. ListHeld()];
        _readsBefore = cluster.Members.Select(static machine => machine.Repo).Distinct().ToDictionary(repo => repo, repo => repo.Reads);
        await scrub();
        for (var end = cluster.Scheduler.Now + Patience; _unread.Count > 0 && cluster.Scheduler.Now < end;)
        {
            await cluster.Scheduler.DelayAsync(TimeSpan.FromSeconds(1));
            _unread.RemoveWhere(copy => !IsHeld(copy));
        }

        foreach (var (machine, content) in _unread)
            cluster.Fail($"check 24: a scrub has not read the copy of {content} on {machine}", content);
    }

    private IEnumerable<(Machine Machine, Content Content)> ListHeld() =>
        cluster.Members.SelectMany(_ => cluster.Contents, (machine, content) => (machine, content)).Where(IsHeld);

    private static bool IsMarked((Machine Machine, Content Content) copy) => copy.Machine.Process!.FindRow(copy.Content)?.Spare is not null;

    private static bool IsHeld((Machine Machine, Content Content) copy) => !copy.Machine.IsOlder && copy.Machine.Repo.Keeps(copy.Content)
        && copy.Machine.Replica!.State.Find(copy.Content.Root.Cid) is { MaxDepth: not 0 } pin && !pin.IsRemoteFor(copy.Machine.Id);
}
