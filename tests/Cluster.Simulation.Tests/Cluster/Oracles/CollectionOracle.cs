namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Checks that no garbage collection deletes the last whole copy of a listed pin, however the blocks came to its peer.</summary>
internal sealed class CollectionOracle(SimCluster cluster)
{
    /// <summary>The copies that the deletion rule has given up, which other checks judge. A later pin cannot rely on them.</summary>
    private readonly HashSet<(SimRepo Repo, Content Content)> _givenUp = [];

    public void OnGivenUp(Machine machine, Content content) => _givenUp.Add((machine.Repo, content));

    /// <summary>The blocks that only a rejected upload has brought are no copy. Their sender has them, and they may not fit.</summary>
    public void OnUploadRejected(SimRepo repo, Content content) => _givenUp.Add((repo, content));

    public void OnLosingPinList(Machine machine) => ForgetEarlierCopies(machine);

    /// <summary>Runs a collection of the product, and checks it.</summary>
    public void CheckCollection(Machine machine, Action collect)
    {
        var last = cluster.AllContents.Where(content => !_givenUp.Contains((machine.Repo, content)) && !IsDeclined(machine, content)
            && cluster.Machines.TrueForAll(each => IsWhole(each, content) == (each == machine)) && IsListed(content)).ToList();
        collect();
        ForgetEarlierCopies(machine);
        foreach (var content in last.Where(content => !machine.Repo.Pins.Contains(content)))
        {
            cluster.Count("collections beside a last copy without a pin");
            if (!IsWhole(machine, content))
                cluster.Fail($"check 31: {machine} has collected the last whole copy of {content}, which is listed", content);
        }
    }

    /// <summary>The blocks that a volunteer has fetched for a pin that it skips are no copy while their source offers them.</summary>
    private static bool IsDeclined(Machine machine, Content content) =>
        content.IsPublished && !machine.Repo.Pins.Contains(content) && VolunteerOracle.MayHaveSkipped(machine, content);

    private static bool IsWhole(Machine machine, Content content) => content.Blocks.All(machine.Repo.HasWhole);

    /// <summary>A copy that was pinned again, or that arrives after the earlier one has gone, is a new one.</summary>
    private void ForgetEarlierCopies(Machine machine) =>
        _givenUp.RemoveWhere(copy => copy.Repo == machine.Repo && (copy.Repo.Keeps(copy.Content) || !IsWhole(machine, copy.Content)));

    private bool IsListed(Content content) => cluster.Members.All(member => member.Replica is { State.Totals.Sequence: > 0 } replica
        ? replica.State.Find(content.Root.Cid) is { MaxDepth: not 0 }
        : cluster.Members.Any(other => other.Replica?.State.Contains(content.Root.Cid) == true));
}
