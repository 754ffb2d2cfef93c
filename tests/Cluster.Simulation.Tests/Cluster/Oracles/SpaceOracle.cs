using Cluster.Contracts.Api.V1;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Checks both sides of garbage collection. It takes no last copy of a listed pin, and every block that no pin needs is on its peer's
/// list of what holds space. The operator here knows only that list, and runs only the commands in it.
/// </summary>
internal sealed class SpaceOracle(SimCluster cluster)
{
    private static readonly TimeSpan VisitInterval = TimeSpan.FromSeconds(6);

    /// <summary>Longer than a waiting copy needs for several checks.</summary>
    private const int MaxVisits = 40;

    /// <summary>The copies whose pins a fault has taken, and that the deletion rule has not given up since.</summary>
    private readonly HashSet<(SimRepo Repo, Content Content)> _unprotected = [];

    public static bool ListsOldBlocks(Machine machine) =>
        machine.Process?.CountHolds().Groups.Any(group => group.Reason == SpareReason.OldBlocks) == true;

    public void OnLosingPinList(Machine machine) =>
        _unprotected.UnionWith(machine.Repo.Pins.Except(machine.Repo.Leftovers).Select(content => (machine.Repo, content)));

    public void OnGivenUp(Machine machine, Content content) => _unprotected.Remove((machine.Repo, content));

    /// <summary>Runs a collection of the product, and checks that it spares those of these copies that are the last ones.</summary>
    public void CheckCollection(Machine machine, Action collect)
    {
        var last = _unprotected.Where(copy => copy.Repo == machine.Repo && !machine.IsVolunteer).Select(copy => copy.Content)
            .Where(content => IsListed(content) && cluster.Machines.TrueForAll(each => IsWhole(each, content) == (each == machine)))
            .ToList();
        collect();
        foreach (var content in last.Where(content => !IsWhole(machine, content)))
            cluster.Fail($"check 31: {machine} has collected the last whole copy of {content}, which is listed", content);
    }

    /// <summary>Runs <c>ipfs gc --local</c>.</summary>
    public Task TryCollectAsync(Machine machine) => TryAsync(machine, "ipfs gc", async peer =>
    {
        using var collection = new V1.Connector.ConnectorClient(peer.Channel).RepoGc(new(), deadline: DateTime.UtcNow.AddSeconds(20));
        await collection.ResponseStream.ReadAllAsync().CountAsync();
    });

    /// <summary>Checks that each block is wanted or on the list, once the operator has allowed and run the collections.</summary>
    public Task CheckListedAsync() => CheckAsync(endsWaits: false);

    /// <summary>Checks that the times and commands on the list free all blocks but those for which it names neither.</summary>
    public Task CheckFreedAsync() => CheckAsync(endsWaits: true);

    private static bool IsWhole(Machine machine, Content content) => content.Blocks.All(machine.Repo.HasWhole);

    /// <summary>An update or a move ends when the pinset's wish is met, which check 4 judges.</summary>
    private static bool HasNoEnd(SpareGroup group) => group.Reason is SpareReason.Update or SpareReason.Confirmation;

    /// <summary>A volunteer may still choose any pin that is on all peers.</summary>
    private static IEnumerable<SimBlock> ListWanted(Machine machine, Content content) =>
        machine.Replica!.State.Find(content.Root.Cid) switch
        {
            null => [],
            { Type: Model.PinType.Meta } => content.Blocks,
            var pin when pin.IsRemoteFor(machine.Id) => [],
            { MaxDepth: 0 } => [content.Root],
            _ => content.Blocks,
        };

    private bool IsListed(Content content) => cluster.Members.All(member => member.Replica is { State.Totals.Sequence: > 0 } replica
        ? replica.State.Find(content.Root.Cid) is { MaxDepth: not 0 }
        : cluster.Members.Any(other => other.Replica?.State.Contains(content.Root.Cid) == true));

    private async Task CheckAsync(bool endsWaits)
    {
        for (var visit = 1; ; visit++)
        {
            var (problem, wait) = (default((string Text, Content Content)?), 0L);
            foreach (var machine in cluster.Machines.ToList())
            {
                if (FindSurplus(machine, []) is null)
                    continue;
                var list = await ReadListAsync(machine);
                var groups = list.Groups.Where(group => endsWaits || group.Reason == SpareReason.OldBlocks).Append(list.Garbage);
                foreach (var group in groups.OfType<SpareGroup>())
                {
                    await RunCommandAsync(machine, group);
                    wait = Math.Max(wait, group is { Command: "", HasRemainingSeconds: true } ? group.RemainingSeconds + 1 : 0);
                }

                var excused = (await ReadListAsync(machine)).Groups.Where(group => !endsWaits || HasNoEnd(group)).ToList();
                if (FindSurplus(machine, [.. excused.SelectMany(group => group.Cids)]) is { } content)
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

    /// <summary>Returns a content with a block on a machine that neither the pinset nor some listed CIDs account for.</summary>
    private Content? FindSurplus(Machine machine, HashSet<string> listed)
    {
        // A pin that was on a disk while that was absent is like one made by hand, which the cluster leaves alone.
        var explained = cluster.AllContents.SelectMany(content =>
            listed.Contains($"{content.Root.Cid}") || machine.Repo.Leftovers.Contains(content)
                ? content.Blocks
                : ListWanted(machine, content));
        var anchored = machine.Repo.Anchors.Where(anchor => listed.Contains($"{anchor.Key}")).SelectMany(anchor => anchor.Value);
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

    private async Task RunCommandAsync(Machine machine, SpareGroup group)
    {
        var asked = cluster.Members.First();
        switch (group.Command.Split(' ')[1..])
        {
            case ["ipfs", "gc"]:
                await TryCollectAsync(machine);
                break;
            case ["ipfs", "allow-gc", var id]:
                cluster.Note("permissions to collect", $"{machine} is allowed to collect garbage");
                await TryAsync(asked, group.Command, peer =>
                    new CopyService.CopyServiceClient(peer.Channel).AllowCollectionAsync(new() { Peer = id }).ResponseAsync);
                break;
            case ["peers", "drain", var id] when !cluster.Machines.Exists(each => $"{each.Id}" == id):
                await TryAsync(asked, group.Command, peer =>
                    new JobService.JobServiceClient(peer.Channel).StartDrainAsync(new() { Peer = id }).ResponseAsync);
                break;
            case ["pin", "purge", "CID"]:
                cluster.Graces.OnPurging(cluster.AllContents.Where(content => group.Cids.Contains($"{content.Root.Cid}")));
                foreach (var cid in group.Cids)
                {
                    await TryAsync(asked, group.Command, peer =>
                        new RemovedPinService.RemovedPinServiceClient(peer.Channel).PurgePinAsync(new() { Cid = cid }).ResponseAsync);
                }

                break;
        }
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
