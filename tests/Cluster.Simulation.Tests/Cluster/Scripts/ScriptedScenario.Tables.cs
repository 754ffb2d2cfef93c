using Cluster.Connector.Blocks;
using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;

namespace Cluster.Simulation.Tests.Clusters;

// The histories in which the table of blocks could forget its work, or vouch for a block that is not whole.
internal sealed partial class ScriptedScenario
{
    private Machine TableHolder => cluster.Machines[1];

    private string TableFolder => Path.Combine(TableHolder.Folder, BlockTable.FolderName);

    /// <summary>This content shares the leaf of the subject.</summary>
    private Content NextVersion => cluster.Contents[8];

    private async Task CrashWhileFillingAsync()
    {
        TableHolder.ExtraReadTime = TimeSpan.FromSeconds(5);
        await HoldAsync(Subject);
        await UntilAsync(() => TableHolder.Repo.Reads == 1);

        await CrashTableHolderAsync(static () => { });
        await HoldAsync(NextVersion);
        await UntilAsync(() => HasRows(Subject) && HasRows(NextVersion));

        Assert.Equal(3, TableHolder.Repo.Reads);
    }

    private async Task LoseTableAsync()
    {
        await HoldAsync(Subject);
        await UntilAsync(() => HasRows(Subject));
        await PassAsync(5);

        TableHolder.Repo.Rot(Subject.Leaf);
        await CrashTableHolderAsync(() => Directory.Delete(TableFolder, recursive: true));

        await UntilAsync(() => TableHolder.Process!.FindRow(Subject) is { IsDamaged: true });
    }

    /// <summary>A scrub finds the rot in one version. The earlier hash of that block must not count for the next version.</summary>
    private async Task RotSharedBlockAsync(bool restoresTable)
    {
        await HoldAsync(Subject);
        await UntilAsync(() => HasRows(Subject));
        await PassAsync(5);
        Dictionary<string, byte[]> backup = [];
        await CrashTableHolderAsync(() => backup = Directory.GetFiles(TableFolder).ToDictionary(file => file, File.ReadAllBytes));
        TableHolder.Repo.Rot(Subject.Leaf);
        await Peer.Get<IPeerCalls>().CallAsync(TableHolder.Id, ScrubHandler.Method, new() { Cid = Subject.Cid, Start = true }, default);
        await UntilAsync(() => TableHolder.Process!.FindRow(Subject) is { IsDamaged: true });

        // The attempts to heal this copy would find the block again. Its grace is left, in which its hashes could still count.
        await Peer.Consensus.CommitAsync([StateOperation.Remove(Subject.Root.Cid)], default);
        await PassAsync(10);
        await CrashTableHolderAsync(restoresTable ? Restore : static () => { });
        await HoldAsync(NextVersion);
        await UntilAsync(() => HasRows(NextVersion));
        await PassAsync(5);

        Assert.False(TableHolder.Process!.FindRow(NextVersion)!.Verification is { Damage: "" }, "a rotten block counts as hashed");

        void Restore()
        {
            Array.ForEach(Directory.GetFiles(TableFolder), File.Delete);
            backup.ToList().ForEach(file => File.WriteAllBytes(file.Key, file.Value));
        }
    }

    /// <summary>Nobody can supply the block that a scrub of one version finds rotten, so the other version is damaged too.</summary>
    private async Task LeaveSharedBlockRottenAsync()
    {
        await HoldAsync(Subject);
        await HoldAsync(NextVersion);
        await UntilAsync(() => HasRows(Subject) && HasRows(NextVersion));
        await PassAsync(5);

        TableHolder.Repo.Rot(Subject.Leaf);
        await Peer.Get<IPeerCalls>().CallAsync(TableHolder.Id, ScrubHandler.Method, new() { Cid = Subject.Cid, Start = true }, default);

        await UntilAsync(() => TableHolder.Process!.FindRow(NextVersion) is { IsDamaged: true });
    }

    /// <summary>The peer dies after the first leaf, and again beside the anchor. It then loses a block whose row stays.</summary>
    private async Task FetchAcrossRestartsAsync()
    {
        var repo = TableHolder.Repo;
        (Subject.IsPublished, TableHolder.HasScriptedTable, TableHolder.ExtraFetchTime) = (true, true, TimeSpan.FromSeconds(2));
        await PutAsync(CreatePin(Subject, TableHolder));
        await UntilAsync(() => repo.Has(Subject.Leaf));
        TableHolder.KillPeer();
        await PassAsync(1);
        TableHolder.StartPeer();
        await UntilAsync(() => repo.Anchors.Count > 0);
        Assert.Empty(repo.Pins);

        await CrashTableHolderAsync(() => repo.Delete(Subject.Leaf));

        await UntilAsync(() => repo.Keeps(Subject) && repo.Anchors.Count == 0);
        Assert.Equal(2, repo.Nodes.Count);
    }

    private async Task HoldAsync(Content content)
    {
        TableHolder.HasScriptedTable = true;
        Array.ForEach(content.Blocks, TableHolder.Repo.Put);
        await PutAsync(CreatePin(content, TableHolder));
        await UntilAsync(() => TableHolder.Process!.FindRow(content) is { HasCopy: true });
    }

    private bool HasRows(Content content) => content.Blocks.All(block => TableHolder.Process!.Connector.Table.Find(block.Cid) is not null);

    private async Task CrashTableHolderAsync(Action meanwhile)
    {
        TableHolder.KillPeer();
        await PassAsync(1);
        meanwhile();
        TableHolder.StartPeer();
        await PassAsync(10);
    }
}
