using Cluster.Consensus.Replication;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which a volunteer could give up copies for nothing. Its budget holds three contents.
internal sealed partial class ScriptedScenario
{
    /// <summary>All trusted peers lose their blocks, and cannot get them back. Then the volunteer needs room.</summary>
    private async Task DisplaceLastCopiesAsync()
    {
        var share = await FillShareAsync(3);
        foreach (var machine in cluster.Machines.Where(machine => machine != Follower))
        {
            machine.KillPeer();
            machine.SetIpfs(false);
            machine.EraseIpfsDisk();
        }

        // A rotten leaf on the volunteer stands for a line over which the way back takes days.
        Array.ForEach(share, content => content.IsPublished = false);
        Follower.KillPeer();
        Array.ForEach(share, content => Follower.Repo.Rot(content.Leaf));
        Follower.Budget = 3L * Content.BlockBytes;
        await PassAsync(1);
        foreach (var machine in cluster.Members.Append(Follower))
        {
            machine.SetIpfs(true);
            machine.StartPeer();
        }

        await UntilAsync(() => share.Count(Follower.Process!.HasTaken) == 1);
        await PassAsync(180);
        Assert.Equal(3, share.Count(Follower.Repo.Pins.Contains));

        Array.ForEach(share, content => content.IsPublished = true);
        await PassAsync(240);
        await UntilAsync(() => share.Count(Follower.Repo.Pins.Contains) == 1);
    }

    /// <summary>A pin that is larger than the whole budget is allocated to the volunteer.</summary>
    private async Task AllocateOversizedPinAsync()
    {
        var (share, large) = (await FillShareAsync(2), cluster.Contents[2]);
        (large.Leaf.Size, large.IsPublished) = (2 * Follower.Budget, true);
        await PutAsync(CreatePin(large, Peer.Machine, Follower));
        await PassAsync(240);
        Assert.Equivalent(share.Select(content => $"{content}"), Follower.Repo.Pins.Select(content => $"{content}"), strict: true);
    }

    /// <summary>A pin is updated twice while the volunteer is off. The first and the last version share their leaf.</summary>
    private async Task MissTwoUpdatesAsync()
    {
        var (first, second, third) = ((await FillShareAsync(1))[0], cluster.Contents[1], cluster.Contents[8]);
        Follower.KillPeer();
        foreach (var (source, update) in new[] { (first, second), (second, third) })
        {
            update.IsPublished = true;
            await PutAsync(CreatePin(update) with { Options = Copies(-1) with { PinUpdate = source.Root.Cid } });
            await PassAsync(10);
            await Peer.Consensus.CommitAsync([StateOperation.Remove(source.Root.Cid)], default);
        }

        await PassAsync(10);
        Follower.StartPeer();
        await UntilAsync(() => !Follower.Repo.Pins.Contains(first));
        Assert.True(Follower.Repo.Keeps(third), "the old version has gone before the new one was fetched");
    }

    private async Task<Content[]> FillShareAsync(int count)
    {
        Content[] share = [.. cluster.Contents.Take(count)];
        foreach (var content in share)
        {
            content.IsPublished = true;
            await PutAsync(CreatePin(content) with { Options = Copies(-1) });
        }

        await UntilAsync(() => Array.TrueForAll(share, Follower.Repo.Keeps));
        await PassAsync(15);
        return share;
    }
}
