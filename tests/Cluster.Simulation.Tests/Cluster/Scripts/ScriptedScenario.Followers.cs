using Cluster.Consensus;
using Cluster.Consensus.Census;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Pinning;
using Cluster.Model;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a follower has lost its copies or has no room for them.
internal sealed partial class ScriptedScenario
{
    /// <summary>The only copy was on a follower that has failed its sample. A lower factor must not make the pin look new.</summary>
    private async Task LowerBesideLiarAsync()
    {
        await StoreOnFollowerAsync([Subject]);
        Follower.IsLying = true;
        await DeleteLeavesAsync();
        await PutAsync(CreatePin(Subject, Follower, cluster.Machines[1], cluster.Machines[2]));
        await Peer.Get<PinOperations>().PinAsync(PinScope.All, Pin.WithOptions(Subject.Root.Cid, Copies(1)), default);
        await PassAsync(1);

        var counted = await Peer.Get<ICopyCensus>().CountAsync([Subject.Root.Cid], default);
        Assert.Equal(V1.PinHealth.Unavailable, counted[Subject.Root.Cid].Count.Health);
    }

    /// <summary>An honest follower admits the copy that has failed its sample. That must not make its other copies count.</summary>
    private async Task LoseAllBlocksAsync()
    {
        await StoreOnFollowerAsync(cluster.Contents);

        // Any trusted peer may be the one that counts, and it can have missed the announcement of the last pin.
        await UntilAsync(() => cluster.Members.All(Acknowledgement.From(Peer.Machine).IsKnownTo));
        Follower.Repo.DeleteLeaves();

        // Each trusted peer takes its own samples, and any of them can be the first to miss a block.
        await UntilAsync(() => cluster.Members.Any(HasMissed));
        var peer = cluster.Members.First(HasMissed).Process!;
        for (var seconds = 0; seconds < 60; seconds++)
        {
            var summary = await peer.Get<ICopyCensus>().TakeAsync(new(), null, default);
            Assert.Equal(cluster.Contents.Count, summary.Pins[V1.PinHealth.Unavailable]);
            await PassAsync(1);
        }

        var counted = await peer.Get<ICopyCensus>().CountAsync(cluster.Contents.Select(content => content.Root.Cid), default);
        Assert.All(counted.Values, pin => Assert.Equal(V1.CopyState.Damaged, pin.Copies.Single().State));

        bool HasMissed(Machine member) => member.Process!.Get<SampleMisses>().IsFailing(Follower.Id);
    }

    /// <summary>Versions with few common blocks exceed a volunteer's budget. It must not fetch the displaced ones again.</summary>
    private async Task OutgrowBudgetAsync()
    {
        foreach (var version in cluster.Contents)
        {
            version.IsPublished = true;
            await PutAsync(CreatePin(version) with { Options = Copies(-1) with { PinUpdate = Subject.Root.Cid } });
            await PassAsync(15);
        }

        // The share is chosen again after five minutes, and a fetch that found no room at that moment waits minutes for its next attempt.
        await PassAsync(600);
        Content[] held = [.. Follower.Repo.Pins];
        Assert.NotEmpty(held);
        Assert.InRange(held.SelectMany(version => version.Blocks).Distinct().Sum(block => block.Size), 0, Follower.Budget);
        for (var seconds = 0; seconds < 300; seconds++)
        {
            await PassAsync(1);
            Assert.Equivalent(held.Select(version => $"{version}"), Follower.Repo.Pins.Select(version => $"{version}"), strict: true);
        }
    }

    private async Task StoreOnFollowerAsync(IReadOnlyList<Content> contents)
    {
        foreach (var content in contents)
        {
            Array.ForEach(content.Blocks, Follower.Repo.Put);
            await PutAsync(CreatePin(content, Follower));
        }

        await UntilAsync(() => Peer.Get<PassedSamples>().Counts.GetValueOrDefault(Follower.Id) == contents.Count);
    }

    private Task DeleteLeavesAsync()
    {
        Follower.Repo.DeleteLeaves();
        return UntilAsync(() => Peer.Get<SampleMisses>().IsFailing(Follower.Id));
    }
}
