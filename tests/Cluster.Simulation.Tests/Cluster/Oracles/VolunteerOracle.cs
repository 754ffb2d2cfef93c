using Cluster.Contracts.Api.V1;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.Share;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Checks that volunteers keep to their budgets, are counted for what they have, and give it up only in a fair exchange.</summary>
internal sealed class VolunteerOracle(SimCluster cluster)
{
    /// <summary>A side of a partition that no other fault uses.</summary>
    private const int LoneSide = -1;

    /// <summary>A volunteer waits two minutes for a collection before it gives copies up, and after a restart it may do so twice.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(6);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    /// <summary>The time without an error that counts as rest. A volunteer would fetch a displaced copy again within it.</summary>
    private static readonly TimeSpan Rest = TimeSpan.FromMinutes(1);

    /// <summary>Longer than a ping and a check that relied on it are valid.</summary>
    private static readonly TimeSpan Absence = TimeSpan.FromSeconds(45);

    /// <summary>The last running time at which a trusted peer that had a content was asked by a volunteer.</summary>
    private readonly Dictionary<Content, TimeSpan> _vouchedAt = [];

    /// <summary>Notes the copies for which a peer could vouch. A fault may take them before the volunteer acts on its answer.</summary>
    public void OnAsked(Machine publisher)
    {
        foreach (var content in publisher.Repo.Pins)
            _vouchedAt[content] = cluster.Scheduler.RunningTime;
    }

    /// <summary>Checks that a volunteer gives up a chosen copy only if a trusted peer has one, and only for room that it can use.</summary>
    public void OnUnpinning(Machine machine, Content content)
    {
        if (!machine.IsVolunteer || machine.Process?.FindRow(content) is not { Spare: SpareKind.Moved }
            || !ListChosen(machine).Contains(content))
        {
            return;
        }

        cluster.Count("displaced copies");
        var wasVouchedFor = _vouchedAt.TryGetValue(content, out var time) && cluster.Scheduler.RunningTime - time < Absence;
        if (!wasVouchedFor && !cluster.Members.Any(member => member.Repo.Pins.Contains(content)))
            cluster.Fail($"check 28: {machine} gives up {content}, which no trusted peer has", content);

        // A rival may have been removed since the volunteer decided. Shards are charged by the size in their records.
        var (state, capacity) = (machine.Replica!.State, ShareRule.GetCapacity(machine.Budget));
        var rivals = cluster.Contents.Where(each => state.Contains(each.Root.Cid) || state.History.Find(each.Root.Cid) is not null)
            .Where(each => each.Bytes <= capacity || machine.Repo.Pins.Contains(each));
        if (cluster.Files.Count == 0 && rivals.Sum(each => each.Bytes) <= capacity && machine.Repo.Bytes <= machine.Budget)
            cluster.Fail($"check 28: {machine} gives up {content}, although all that could fit its budget fits beside it", content);
    }

    /// <summary>Checks a cluster at rest. Then one volunteer loses its publishers, gets a smaller budget, and finds them again.</summary>
    public async Task CheckAsync()
    {
        await CheckAtRestAsync();
        if (cluster.Machines.Where(machine => machine.IsVolunteer).MaxBy(machine => ListChosen(machine).Count) is not { } volunteer
            || ListChosen(volunteer).Count == 0)
        {
            return;
        }

        volunteer.Side = LoneSide;
        await cluster.Scheduler.DelayAsync(Absence);
        var held = ListChosen(volunteer);
        cluster.Note("volunteers without a publisher", $"{volunteer} is alone, and restarts with a smaller budget");
        volunteer.KillPeer();
        volunteer.Budget = 3L * Content.BlockBytes;
        await cluster.Scheduler.DelayAsync(PollInterval);
        volunteer.StartPeer();
        await cluster.Scheduler.DelayAsync(2 * Absence);
        foreach (var content in held.Except(volunteer.Repo.Pins))
            cluster.Fail($"check 28: {volunteer} has given up {content} while no trusted peer was alive", content);
        volunteer.Side = 0;
        await cluster.Scheduler.DelayAsync(3 * PollInterval);
        await CheckAtRestAsync();
        if (held.Except(volunteer.Repo.Pins).Any())
            cluster.Count("shares that have shrunk");
    }

    /// <summary>Returns whether a volunteer has noted that it skips a content, or has measured it and may have found no room.</summary>
    public static bool MayHaveSkipped(Machine machine, Content content)
    {
        var path = Path.Combine(machine.Folder, "share");
        if (!File.Exists(path))
            return false;
        using var file = File.OpenRead(path);
        var lacksRoom = V1.ShareSummary.Parser.ParseDelimitedFrom(file).WithoutRoom > 0 || machine.Repo.Bytes >= machine.Budget;
        while (file.Position < file.Length)
        {
            if (V1.ShareRecord.Parser.ParseDelimitedFrom(file) is var record && record.Cid == content.Cid)
                return record.Skipped || (record.Size != 0 && lacksRoom);
        }

        return false;
    }

    private static List<Content> ListChosen(Machine volunteer) =>
        [.. volunteer.Repo.Pins.Where(each => volunteer.Replica!.State.Find(each.Root.Cid) is { IsOnAllPeers: true, MaxDepth: not 0 })];

    private async Task CheckAtRestAsync()
    {
        var (census, end) = (new CopyService.CopyServiceClient(cluster.PickPeer()!.Channel), cluster.Scheduler.Now + Patience);
        for (var since = cluster.Scheduler.Now; cluster.Scheduler.Now - since < Rest; await cluster.Scheduler.DelayAsync(PollInterval))
        {
            if ((await census.CountCopiesAsync(new())).Peers.Select(FindError).OfType<string>().FirstOrDefault() is not { } error)
                continue;
            if (cluster.Scheduler.Now > end)
                cluster.Fail(error);
            since = cluster.Scheduler.Now;
        }
    }

    private string? FindError(PeerCopies counted)
    {
        if (cluster.Machines.Find(machine => $"{machine.Id}" == counted.Peer.Id) is not { IsVolunteer: true } volunteer)
            return null;
        var (good, pins) = (counted.Good, volunteer.Repo.Pins.Union(volunteer.Repo.DirectPins));
        if (good > pins.Count())
            return $"check 27: {good} copies count on {volunteer}, which has fewer";

        // It must keep a copy for which no trusted peer can vouch, even beyond its budget.
        var replaceable = ListChosen(volunteer).Where(content => cluster.Members.Any(member => member.Repo.Keeps(content)));
        var bytes = replaceable.SelectMany(content => content.Blocks).Distinct().Sum(block => block.Size);
        return bytes > volunteer.Budget ? $"check 28: {volunteer} holds {bytes} bytes with a budget of {volunteer.Budget}" : null;
    }
}
