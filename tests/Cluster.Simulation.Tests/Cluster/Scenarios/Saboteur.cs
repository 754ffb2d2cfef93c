namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Marks random copies as spare, as a faulty feature might. If no content is lost under it, then safety rests on the deletion rule alone,
/// and not on the reasons for which copies are marked.
/// </summary>
internal sealed class Saboteur(SimCluster cluster)
{
    private readonly Random _random = cluster.Choices;

    /// <summary>Marks the copy of one content on one peer, or on all of them at once.</summary>
    public Task MarkAsync()
    {
        if (_random.PickOrNull(cluster.AllContents, each => GetHolders(each).Count > 0) is not { } content)
            return Task.CompletedTask;
        var victims = _random.Sample(GetHolders(content), _random.OneIn(2) ? 1 : int.MaxValue);
        cluster.Note("marks of the saboteur", $"{content} is marked as spare on {string.Join(' ', victims.AsEnumerable())}", content);
        foreach (var victim in victims)
        {
            cluster.Graces.OnSabotaged(victim, content);
            victim.Process!.MarkSpare(content);
        }

        return Task.CompletedTask;
    }

    private List<Machine> GetHolders(Content content) =>
        cluster.Machines.FindAll(machine => machine is { Process: not null, IsOlder: false } && machine.Repo.KeepsRoot(content));
}
