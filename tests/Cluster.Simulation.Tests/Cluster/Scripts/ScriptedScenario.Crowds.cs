using Cluster.Consensus;
using Cluster.Consensus.Pinning;
using Cluster.Model;
using Api = Cluster.Contracts.Api.V1;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// A bystander beside many users whose pins never end.
internal sealed partial class ScriptedScenario
{
    private const int CarelessUsers = 40;
    private const int PinsOfBystander = 20;
    private const int SharedPins = 5;

    /// <summary>A fetch takes up to two seconds, so this leaves time for little more than the bystander's own pins.</summary>
    private static readonly TimeSpan MaxPinTime = TimeSpan.FromSeconds(10);

    /// <summary>The time from the first write that replaces a holder. The crowd's pins move too, and get their first tries.</summary>
    private static readonly TimeSpan MaxRepairTime = TimeSpan.FromSeconds(20);

    /// <summary>Half of the crowd pins content that nobody provides, and the other half content that arrives too slowly.</summary>
    private async Task PinBesideCrowdAsync(int pinsOfEach)
    {
        cluster.Network.IsGossipReliable = true;
        var created = 0;
        List<Content> backlog = [];
        for (var number = 0; number < CarelessUsers; number++)
        {
            var caller = new V1.Caller { User = $"careless{number}", Role = V1.Role.Pin };
            await new Api.UserService.UserServiceClient(Peer.Channel).CreateUserAsync(new() { Name = caller.User });
            var contents = Create(pinsOfEach);
            Array.ForEach(contents, content => content.IsEndless = number % 2 == 0);
            await PinAllAsync(caller, contents);
            backlog.AddRange(number % 2 == 0 ? [] : contents);
        }

        await PassAsync(20);

        // The crowd has pinned some of these before they became available.
        Content[] files = [.. Create(PinsOfBystander - SharedPins), .. backlog.TakeLast(SharedPins)];
        Array.ForEach(files, file => file.IsPublished = true);
        await PinAllAsync(Bob, files);
        await CheckCopiesAsync("pin", files, cluster.Machines, MaxPinTime);

        Array.ForEach(files, file => file.IsPublished = false);
        var dead = cluster.Machines[1..].MaxBy(machine => files.Count(machine.Repo.Keeps))!;
        var (lost, survivors) = (Array.FindAll(files, dead.Repo.Keeps), cluster.Machines.FindAll(machine => machine != dead));
        Assert.NotEmpty(lost);
        dead.KillPeer();
        dead.SetIpfs(false);
        await UntilAsync(() => lost.Any(file => !Peer.Consensus.State.Find(file.Root.Cid)!.IsAllocatedTo(dead.Id)));
        await CheckCopiesAsync("repair", lost, survivors, MaxRepairTime);

        Content[] Create(int count)
        {
            Content[] contents = [.. Enumerable.Range(created, count).Select(Folders.CreateExtra)];
            Array.ForEach(contents, cluster.AddContent);
            created += count;
            return contents;
        }

        Task PinAllAsync(V1.Caller caller, Content[] contents) => Task.WhenAll(contents.Select(async content =>
            await Peer.Get<PinOperations>().PinAsync(PinScope.FromCaller(caller), Pin.WithOptions(content.Root.Cid, Copies(2)), default)));
    }

    private async Task CheckCopiesAsync(string work, Content[] files, List<Machine> machines, TimeSpan bound)
    {
        await PassAsync(bound.TotalSeconds);
        if (Array.Find(files, file => machines.Count(machine => machine.Repo.Keeps(file)) < 2) is { } late)
            cluster.Fail($"check 36: the {work} of {late} has not ended within {bound.TotalSeconds} seconds beside the crowd", late);
    }
}
