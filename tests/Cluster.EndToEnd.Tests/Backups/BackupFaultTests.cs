using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.EndToEnd.Tests.Upgrades;

namespace Cluster.EndToEnd.Tests.Backups;

/// <summary>Backups through the first peer, which holds no copy, while the holders fail or are of an older release.</summary>
[Trait("Category", "Long")]
public sealed class BackupFaultTests(ReleasedProgramsFixture released) : IClassFixture<ReleasedProgramsFixture>, IDisposable
{
    private const int ChunkSize = 262_144;

    private readonly BackupFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [KuboFact]
    public async Task A_backup_survives_an_unpin_a_dead_holder_and_corrupt_blocks_and_names_what_is_lost()
    {
        await using var cluster = await ClusterBuilder.Peers(4).WithoutRepinning().StartAsync();
        var (contact, second, third, dying) = (cluster.Members[0], cluster.Members[1], cluster.Members[2], cluster.Members[3]);
        var rotting = await AddAsync(contact, second, third);
        var surviving = await AddAsync(contact, second, dying);
        var (unpinned, lost) = (await AddAsync(contact, dying), await AddAsync(contact, dying));
        var blocksBefore = await contact.Ipfs.CallAsync("refs/local");

        await using (var proxy = new InterceptingProxy(contact.Peer.RestPort, "/ReadBlocks", BreakAsync))
        {
            var output = await _folder.RunAsync(proxy.Port, "", "backup create backup", exitCode: 3);
            await Assert.IsAssignableFrom<Task>(proxy.Action);
            Assert.Contains(output.Split('\n'), line => line.Contains(lost.Cid) && line.Contains("peer4"));
        }

        Assert.Equal(blocksBefore, await contact.Ipfs.CallAsync("refs/local"));
        await UntilAsync(cluster, async () =>
            (await second.Peer.Http.GetStringAsync(new Uri(second.Peer.Rest, "api/v1/overview"))).Contains("could not save 1 pin."));

        // With both copies of a block corrupt, only the backup can heal the file.
        await CorruptAsync(second, rotting.Bytes, chunk: 1);
        await CorruptAsync(third, rotting.Bytes, chunk: 0);
        await contact.Peer.Http.PostAsync(new Uri(contact.Peer.Rest, $"api/v1/scrub?cid={rotting.Cid}"), null);
        await UntilAsync(cluster, async () => (int?)(await contact.Peer.JsonAsync($"api/v1/pins/{rotting.Cid}/copies"))!["good"] == 0);
        await RunAsync(contact, $"backup restore backup {rotting.Cid}");
        await UntilAsync(cluster, async () => await new[] { second.Ipfs, third.Ipfs }.CountCopiesAsync(rotting.Cid, rotting.Bytes) == 2);

        // Without the purge, the deletion would wait a day for the dead member.
        await contact.Peer.UnpinAsync(surviving.Cid);
        await RunAsync(contact, $"pin purge {surviving.Cid}", exitCode: 1);
        await UntilAsync(cluster, async () => await new[] { second.Ipfs }.CountCopiesAsync(surviving.Cid, surviving.Bytes) == 0);
        await RunAsync(contact, $"backup restore backup {surviving.Cid}");
        Assert.Equal(2, await cluster.Members.Select(static each => each.Ipfs).CountCopiesAsync(surviving.Cid, surviving.Bytes));
        await RunAsync(contact, $"backup restore backup {lost.Cid}", exitCode: 3);

        async Task BreakAsync()
        {
            await cluster.RemoveAsync(dying);
            await contact.Peer.UnpinAsync(unpinned.Cid);
            await CorruptAsync(second, rotting.Bytes, chunk: 0);
            await CorruptAsync(third, rotting.Bytes, chunk: 1);
        }
    }

    [KuboTheory]
    [InlineData(1000, "--name small")]
    [InlineData(1000, "--name small", true)]
    [InlineData(600_000, "--name large")]
    [InlineData(1_500_000, "--shard --shard-size 600kB")]
    public async Task A_named_restore_heals_damage_that_the_cluster_has_not_noticed(int length, string options, bool deletes = false)
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithoutRepinning().StartAsync();
        var (contact, bytes) = (cluster.Members[0], IpfsContent.CreateFile(length));
        var cid = await RunAsync(contact, $"add -Q --wait --rmin 2 --rmax 2 {options} {_folder.Write("file", bytes)}");
        await RunAsync(contact, "backup create backup");
        var block = await contact.Ipfs.AddFileAsync(bytes[..Math.Min(length, ChunkSize)], "only-hash=true");
        var files = cluster.Members.Select(member => member.Ipfs.GetBlockFile(block)).ToList();
        var good = await File.ReadAllBytesAsync(files[0]);
        Action<string> damage = deletes ? File.Delete : static file => File.WriteAllText(file, "rotten");

        files.ForEach(damage);
        Assert.StartsWith("Restored 1 pin", await RunAsync(contact, $"backup restore backup {cid}"));
        Assert.All(files, file => Assert.Equal(good, File.ReadAllBytes(file)));

        damage(files[1]);
        Assert.Contains("healed it without the backup", await RunAsync(contact, $"backup restore backup {cid}"));
        Assert.Equal(good, await File.ReadAllBytesAsync(files[1]));
    }

    [KuboFact]
    public async Task A_holder_of_the_last_release_sends_and_takes_blocks_and_hides_the_record()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithoutRepinning().WithRelease(released.Service).StartAsync();
        await ReleasedProgramsFixture.UpgradeAllButLastAsync(cluster);
        var (contact, older) = (cluster.Members[0], cluster.Members[1]);
        var (cid, bytes) = await AddAsync(contact, older);

        await RunAsync(contact, "backup create backup");
        Assert.False(await contact.Ipfs.HasFileAsync(cid, bytes));
        await contact.Peer.UnpinAsync(cid);
        await UntilAsync(cluster, async () => await new[] { older.Ipfs }.CountCopiesAsync(cid, bytes) == 0);
        await RunAsync(contact, "backup restore --rmin 2 --rmax 2 backup");

        Assert.Equal(2, await new[] { contact.Ipfs, older.Ipfs }.CountCopiesAsync(cid, bytes));
        await cluster.SamePinsetAsync(TimeSpan.FromMinutes(2));
        Assert.Single(await older.Peer.LinesAsync("allocations?filter=all"));
        Assert.Empty((await older.Peer.JsonAsync("api/v1/jobs"))!["jobs"]!.AsArray());
        Assert.Contains("1 pin saved", await RunAsync(older, "backup create backup"));
    }

    private static async Task CorruptAsync(ClusterMember holder, byte[] file, int chunk)
    {
        var block = await holder.Ipfs.AddFileAsync(file[(chunk * ChunkSize)..((chunk + 1) * ChunkSize)], "only-hash=true");
        await File.WriteAllTextAsync(holder.Ipfs.GetBlockFile(block), "rotten");
    }

    private static Task UntilAsync(LocalCluster cluster, Func<Task<bool>> holds) =>
        Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () => await holds() ? null : "the condition does not hold", cluster.Logs);

    private async Task<(string Cid, byte[] Bytes)> AddAsync(ClusterMember contact, params ClusterMember[] holders)
    {
        var bytes = IpfsContent.CreateFile();
        var peers = string.Join(',', holders.Select(static holder => holder.Id));
        return (await RunAsync(contact, $"add -Q --rmin {holders.Length} --rmax {holders.Length} --allocations {peers} {Write()}"), bytes);

        string Write() => _folder.Write("file", bytes);
    }

    private Task<string> RunAsync(ClusterMember member, string command, int exitCode = 0) =>
        _folder.RunAsync(member.Peer.RestPort, "", command, exitCode);
}
