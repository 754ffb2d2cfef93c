namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Checks that the old version of an update stays while no peer has the new one, because the two may share blocks.</summary>
internal sealed class UpdateOracle(SimCluster cluster)
{
    private readonly List<Update> _updates = [];
    private readonly HashSet<Update> _needs = [];

    /// <summary>Called when an update to a content without any other wish has been acknowledged.</summary>
    public void OnUpdated(Content old, Content content) => _updates.Add(new(old, content, cluster.Oracle.GetLedger(content).Version));

    /// <summary>Called before an unpin. Only one that follows the update is certain to leave the old version.</summary>
    public void OnUnpinning(Machine through, Content old)
    {
        if (cluster.Oracle.GetLedger(old) is not { IsProtected: true, HasHadRemoval: false })
            return;
        foreach (var update in _updates.Where(update => update.Old == old && IsUnfinished(update)))
        {
            if (cluster.Oracle.GetLedger(update.New).IsKnownTo(through) && _needs.Add(update))
                cluster.Count("unpins of old versions");
        }
    }

    public bool IsNeeded(Content old) => _needs.Any(update => update.Old == old && IsUnfinished(update));

    /// <summary>Called when a machine has deleted the last good copy of a content.</summary>
    public void CheckLastCopy(Machine machine, Content content)
    {
        foreach (var update in _needs.Where(update => update.Old == content && IsUnfinished(update)))
            cluster.Fail($"check 30: {machine} has deleted the last copy of {content}, which the update to {update.New} needs", content);
    }

    private bool IsUnfinished(Update update) => cluster.Oracle.GetLedger(update.New) is { IsProtected: true, IsBusy: false } ledger
        && ledger.Version == update.Version && !cluster.Oracle.WasPinned(update.New);

    private sealed record Update(Content Old, Content New, int Version);
}
