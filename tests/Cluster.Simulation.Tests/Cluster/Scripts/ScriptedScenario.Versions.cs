using Cluster.Consensus.Replication;
using Api = Cluster.Contracts.Api.V1;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which an old version and its update are on different peers.
internal sealed partial class ScriptedScenario
{
    /// <summary>An old version is in its grace when its peer runs short of space. It must stay only if the update is unfinished.</summary>
    private async Task NeedSpaceOfOldVersionAsync(bool isUpdateWhole)
    {
        var (holder, update) = (Peer.Machine, cluster.Contents[3]);
        (Subject.IsPublished, update.IsPublished) = (true, isUpdateWhole);
        await PutAsync(CreatePin(Subject, holder));
        await UntilAsync(() => holder.Repo.Keeps(Subject));
        await PutAsync(CreatePin(update, cluster.Machines[1]) with { Options = Copies(1) with { PinUpdate = Subject.Root.Cid } });
        await PassAsync(30);
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await PassAsync(30);

        var entry = Assert.Single((await ReadSpareCopiesAsync()).Groups);
        Assert.Equal((Api.SpareReason.Grace, "ipfs-cluster-ctl pin purge CID"), (entry.Reason, entry.Command));
        Assert.InRange(entry.RemainingSeconds, 3500, 3600);

        holder.Disk = new(Subject.Bytes, long.MaxValue);
        await PassAsync(300);
        Assert.Equal(!isUpdateWhole, holder.Repo.Keeps(Subject));
        if (isUpdateWhole)
            return;

        entry = Assert.Single((await ReadSpareCopiesAsync()).Groups);
        Assert.Equal((Api.SpareReason.Update, $"{update.Root.Cid}"), (entry.Reason, entry.AwaitedCid));
    }
}
