using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Stores;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Checks that every block that no pin needs is on its peer's list of what holds space, and that the list ends each wait. The operator
/// here runs only the commands in that list.
/// </summary>
internal sealed class SpaceOracle(SimCluster cluster)
{
    private static readonly TimeSpan VisitInterval = TimeSpan.FromSeconds(6);

    /// <summary>Longer than a waiting copy needs for several checks.</summary>
    private const int MaxVisits = 40;

    private readonly HashSet<Machine> _permitted = [];

    /// <summary>Returns the reason that a machine's list gives for keeping a content; null if it does not name it.</summary>
    public static SpareReason? FindReason(Machine machine, Content content) =>
        machine.Process?.ListHolds().Groups.FirstOrDefault(group => group.Cids.Contains($"{content.Root.Cid}"))?.Reason;

    /// <summary>Runs <c>ipfs gc --local</c>.</summary>
    public Task TryCollectAsync(Machine machine) => TryAsync(machine, "ipfs gc", async peer =>
    {
        // The command waits for hours. This is just long enough for the peer to catch up with the pinset.
        using var collection = new V1.Connector.ConnectorClient(peer.Channel).RepoGc(new(), deadline: DateTime.UtcNow.AddSeconds(65));
        await collection.ResponseStream.ReadAllAsync().CountAsync();
    });

    /// <summary>Checks that each block is wanted or on the list, once the operator has allowed and run the collections.</summary>
    public Task CheckListedAsync() => CheckAsync(giveUp: null);

    /// <summary>Checks that the times and commands on the list free all blocks that no pin needs.</summary>
    /// <param name="giveUp">Runs <c>pin rm</c>.</param>
    public Task CheckFreedAsync(Func<Content, Task> giveUp) => CheckAsync(giveUp);

    private static bool Lists(Machine machine, Content content) => machine.Replica!.State.Contains(content.Root.Cid);

    /// <summary>A volunteer may still choose any pin that is on all peers.</summary>
    private static IEnumerable<SimBlock> ListWanted(Machine machine, Content content, Machine recorder) =>
        recorder.Replica!.State.Find(content.Root.Cid) switch
        {
            null => [],
            { Type: Model.PinType.Meta } => content.Blocks,
            var pin when pin.IsRemoteFor(machine.Id) => [],
            { MaxDepth: 0 } => [content.Root],
            _ => content.Blocks,
        };

    /// <summary>A follower with orphaned changes also keeps what the trusted peers allocate to it.</summary>
    private IEnumerable<SimBlock> ListWanted(Machine machine, Content content) => machine.HasOrphanedRecords
        ? cluster.Members.Append(machine).SelectMany(recorder => ListWanted(machine, content, recorder))
        : ListWanted(machine, content, machine);

    /// <summary>Returns whether the disks or a drain give a reason to wait for a pin. Any other wait must end by itself.</summary>
    private bool LacksCopies(Machine waiting, Content content)
    {
        // A follower with orphaned changes asks the holders that the trusted peers have recorded.
        var state = (waiting.HasOrphanedRecords ? cluster.Members.First() : waiting).Replica?.State;
        if (waiting is not { Process.Clock: var clock } || state?.Find(content.Root.Cid) is not { } pin)
            return false;
        var holders = cluster.Machines.FindAll(machine => !pin.IsRemoteFor(machine.Id) && (!machine.IsVolunteer || machine == waiting));
        var good = holders.Count(machine => machine.Repo.Keeps(content) && machine.Process?.FindRow(content) is not { IsDamaged: true }
            && (!machine.ReleasesAtOnce || pin.IsOnAllPeers) && !state.Jobs.IsClosed(machine.Id, clock));

        // The holders of a direct pin cannot confirm the blocks below its root.
        return pin.MaxDepth == 0 || good < Math.Max(pin.Options.Replication.Minimum, Math.Max(holders.Count, pin.Allocations?.Count ?? 0));
    }

    private async Task CheckAsync(Func<Content, Task>? giveUp)
    {
        var endsWaits = giveUp is not null;
        for (var visit = 1; ; visit++)
        {
            var problem = default((string Text, Content Content)?);
            var wait = 0L;
            foreach (var machine in cluster.Machines.ToList())
            {
                if (machine.IsOlder || FindSurplus(machine, []) is null
                    || cluster.Excuses.Apply(Excuse.VolunteerAwaitsFirstPin, machine, AwaitsFirstPin(machine)))
                {
                    continue;
                }

                var list = await ReadListAsync(machine);
                var groups = list.Groups.Where(group => endsWaits || SpaceUseText.StopsCollections(group)).Append(list.Garbage);
                foreach (var group in groups.OfType<SpareGroup>())
                {
                    await RunCommandAsync(machine, group, giveUp);
                    wait = Math.Max(wait, group is { Command: "", HasRemainingSeconds: true } ? group.RemainingSeconds + 1 : 0);
                }

                var waiting = endsWaits ? [] : (await ReadListAsync(machine)).Groups;
                if (FindSurplus(machine, [.. waiting.SelectMany(group => group.Cids)]) is { } content)
                    problem ??= ($"{machine} stores a block of {content}, and lists: {list}", content);
            }

            if (problem is not var (text, subject))
                return;
            if (visit == MaxVisits)
            {
                cluster.Fail($"check 32: after all that its list names, {text}", subject);
                return;
            }

            if (wait > 60)
                cluster.Leap(TimeSpan.FromSeconds(wait));
            await cluster.Scheduler.DelayAsync(VisitInterval);
        }
    }

    /// <summary>If all trusted peers have lost the pinset, the old blocks of a volunteer may be the last copies.</summary>
    private bool AwaitsFirstPin(Machine machine) => machine is { IsVolunteer: true, HasLostPinset: true }
        && cluster.Members.All(member => member.HasLostPinset && !cluster.AllContents.Any(each => Lists(member, each)))
        && machine.Process?.ListHolds().Groups.Any(static group => group.Reason == SpareReason.OldBlocks) == true;

    /// <summary>Returns a content with a block on a machine that neither the pinset nor some listed CIDs account for.</summary>
    private Content? FindSurplus(Machine machine, HashSet<string> listed)
    {
        var explained = cluster.AllContents
            .SelectMany(content => listed.Contains($"{content.Root.Cid}") ? content.Blocks : ListWanted(machine, content));

        // An anchor that has lost its pin is still listed, and still keeps its blocks.
        var anchors = machine.Repo.Anchors.Concat(machine.Repo.Nodes);
        var anchored = anchors.Where(anchor => listed.Contains($"{anchor.Key}")).SelectMany(anchor => anchor.Value);
        return machine.Repo.Blocks.Except(explained.Concat(anchored)).FirstOrDefault() is { } block
            ? cluster.AllContents.First(content => content.Blocks.Contains(block))
            : null;
    }

    private async Task<PeerSpareCopies> ReadListAsync(Machine machine)
    {
        var list = new PeerSpareCopies();
        await TryAsync(machine, "health spare", async peer =>
            list = await new V1.SpareService.SpareServiceClient(peer.Channel).ReportSpareCopiesAsync(new() { CidBytes = 1 << 20 }));
        return list;
    }

    private async Task RunCommandAsync(Machine machine, SpareGroup group, Func<Content, Task>? giveUp)
    {
        var asked = cluster.Members.First();
        switch (group.Command.Split(' ')[1..])
        {
            case ["ipfs", "gc"]:
                await TryCollectAsync(machine);
                break;
            case ["ipfs", "allow-gc", var id]:
                cluster.Note("permissions to collect", $"{machine} is allowed to collect garbage");

                // A refusal advises the flag, and by now the peer has all of the pinset that it can get.
                var request = new AllowCollectionRequest { Peer = id, Force = !_permitted.Add(machine) };
                await TryAsync(asked, group.Command, peer =>
                    new CopyService.CopyServiceClient(peer.Channel).AllowCollectionAsync(request).ResponseAsync);
                break;
            case ["pin", "rm", "CID"] when group.Reason == SpareReason.Confirmation:
                foreach (var content in group.Cids.Select(FindContent).Where(content => LacksCopies(machine, content)))
                    await giveUp!(content);
                if (machine.HasOrphanedRecords)
                    await PinLostRecordsAsync(group, giveUp!);
                break;
            case ["pin", "rm", "CID"]:
                foreach (var leftover in group.Cids)
                    RemoveLeftover(machine, Ipld.Cid.Parse(leftover));
                break;
            case ["pin", "rm", var cid] when LacksCopies(machine, FindContent(cid)):
                cluster.Count("awaited pins given up");
                await giveUp!(FindContent(cid));
                break;
            case ["peers", "drain", var id] when !cluster.Machines.Exists(each => $"{each.Id}" == id):
                await TryAsync(asked, group.Command, peer =>
                    new JobService.JobServiceClient(peer.Channel).StartDrainAsync(new() { Peer = id }).ResponseAsync);
                break;
            case ["pin", "add", "CID"] when machine.IsFollower:
                foreach (var content in group.Cids.Select(FindContent))
                    await PinAsync(content);
                break;
            case ["pin", "purge", "CID"]:
                // The purge of a part is refused with the CID of its file.
                var files = cluster.Files
                    .Where(file => !Lists(asked, file.Root) && file.Parts.Any(part => group.Cids.Contains($"{part.Root.Cid}"))).ToList();
                cluster.Graces.OnPurging(cluster.AllContents.Where(content => group.Cids.Contains($"{content.Root.Cid}")));
                cluster.Graces.OnPurging(files.SelectMany(static file => file.Parts.Append(file.Root)));
                foreach (var cid in group.Cids.Union(files.Select(static file => $"{file.Root.Root.Cid}")))
                {
                    await TryAsync(asked, group.Command, peer =>
                        new RemovedPinService.RemovedPinServiceClient(peer.Channel).PurgePinAsync(new() { Cid = cid }).ResponseAsync);
                }

                break;
        }
    }

    /// <summary>Follows the advice for a copy whose record the trusted peers have lost, which is to pin it again and unpin it.</summary>
    private async Task PinLostRecordsAsync(SpareGroup group, Func<Content, Task> giveUp)
    {
        var asked = cluster.Members.First();
        foreach (var content in group.Cids.Select(FindContent).Where(content => !Lists(asked, content)))
        {
            if (asked.Replica!.State.History.Find(content.Root.Cid) is not null)
                continue;
            await PinAsync(content);
            await giveUp(content);
        }
    }

    private Task PinAsync(Content content)
    {
        var request = new V1.PinRequest { Cid = content.Cid, Options = new() { ReplicationFactorMin = 1, ReplicationFactorMax = 1 } };
        cluster.Note("lost records pinned again", $"the operator pins {content}", content);
        return TryAsync(
            cluster.Members.First(), "pin add", peer => new V1.Cluster.ClusterClient(peer.Channel).PinAsync(request).ResponseAsync);
    }

    private Content FindContent(string cid) => cluster.AllContents.First(content => $"{content.Root.Cid}" == cid);

    /// <summary>Runs Kubo's <c>pin rm</c>. No pin is made by hand here, so only an absent disk can have left one.</summary>
    private void RemoveLeftover(Machine machine, Ipld.Cid cid)
    {
        var repo = machine.Repo;
        if (!repo.LeftoverAnchors.Contains(cid) && !repo.Leftovers.Any(content => content.Root.Cid == cid))
            cluster.Fail($"check 32: {machine} lists its pin of {cid} as left over, although that was on no absent disk");

        cluster.Note("leftover pins removed", $"the operator removes the pin of {cid} from the IPFS daemon of {machine}");
        repo.Anchors.Remove(cid);
        foreach (var pins in new[] { repo.Pins, repo.DirectPins, repo.Uploads })
            pins.RemoveWhere(content => content.Root.Cid == cid);
    }

    private async Task TryAsync(Machine machine, string command, Func<PeerProcess, Task> run)
    {
        try
        {
            if (machine.Process is { } peer)
                await run(peer);
        }
        catch (RpcException error)
        {
            cluster.Trace($"{command} fails on {machine}: {error.Status.Detail}");
        }
    }
}
