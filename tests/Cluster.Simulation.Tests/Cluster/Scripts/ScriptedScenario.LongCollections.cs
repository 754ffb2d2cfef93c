using Cluster.Consensus.Replication;
using Cluster.Gateway.Adder;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which the IPFS daemon of the first peer collects by itself, and needs long for that.
internal sealed partial class ScriptedScenario
{
    /// <summary>Uploads pass the collecting peer by unless they need its copy, and it fetches its share afterwards.</summary>
    private async Task UploadDuringCollectionAsync()
    {
        var (collector, other) = (Peer.Machine, cluster.Machines[1].Process!);
        Peer.Connector.CollectionTime = TimeSpan.FromSeconds(100);
        var collection = CollectAsync();
        await UntilAsync(() => cluster.Machines.TrueForAll(machine => machine.Process!.Metrics.PingOf(collector.Id).IsCollecting));

        await AddAsync(other, 0, new() { Options = Copies(2) });
        await AddAsync(Peer, 1, new() { Options = Copies(-1) });
        await AddAsync(Peer, 2, new() { Options = Copies(1), Local = true });
        var needy = AddAsync(other, 3, new() { Options = Copies(3) });
        await PassAsync(15);

        Assert.Equal((false, false), (collection.IsCompleted, needy.IsCompleted));
        Assert.Equal([2, 2, 1], cluster.Contents.Take(3).Select(content => cluster.Machines.Count(each => each.Repo.Secures(content))));
        Assert.StartsWith($"{collector} has been collecting garbage for ", await ReadNoteAsync());

        await Task.WhenAll(collection, needy);
        await UntilAsync(() => collector.Repo.Keeps(cluster.Contents[1]));
        await PassAsync(10);
        Assert.StartsWith($"The last garbage collection of {collector} took 1m4", await ReadNoteAsync());

        Task AddAsync(PeerProcess peer, int index, AddParameters parameters) =>
            new SimGateway(peer, caller: null).AddAsync(parameters, cluster.Contents[index], cluster.Contents[index].Blocks);

        async Task<string> ReadNoteAsync() =>
            Assert.Single((await new Api.OverviewService.OverviewServiceClient(other.Channel).GetOverviewAsync(new())).Notes);
    }

    /// <summary>The rest after a collection is 19 times as long, although the interval is shorter and the peer restarts.</summary>
    private async Task RestAfterLongCollectionAsync()
    {
        var holder = Peer.Machine;
        await HoldAndWaitAsync(holder);
        Peer.Connector.CollectionTime = TimeSpan.FromMinutes(15);
        await CollectAsync();
        var ended = cluster.Scheduler.Now;
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await UntilAsync(() => !holder.Repo.Pins.Contains(Subject));
        await RestartAsync(holder);

        // Only the peer's own collections free the blocks from here on.
        Array.ForEach(Subject.Blocks, holder.Repo.Put);
        while (holder.Repo.Has(Subject.Root))
        {
            Assert.True(cluster.Scheduler.Now - ended < TimeSpan.FromHours(6), "the removed content is still stored");
            cluster.Leap(TimeSpan.FromMinutes(30));
            await PassAsync(15);
        }

        Assert.True(cluster.Scheduler.Now - ended >= TimeSpan.FromMinutes(19 * 15), "the peer has not rested");
    }
}
