using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.EndToEnd.Tests.Upgrades;

namespace Cluster.EndToEnd.Tests.Backups;

/// <summary>The accidents around a backup: a missing disk, a dead peer, a timer that runs too early, and a damaged file.</summary>
[Trait("Category", "Long")]
public sealed class BadDayTests(ReleasedProgramsFixture released) : IClassFixture<ReleasedProgramsFixture>, IDisposable
{
    private readonly BackupFolder _folder = new();
    private PeerProcess _peer = null!;

    public void Dispose() => _folder.Dispose();

    [KuboTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_survivor_of_two_peers_makes_a_partial_backup_that_displaces_nothing(bool isRaft)
    {
        await using var cluster = await DisasterTests.StartAsync(2, isRaft);
        _peer = cluster.Members[0].Peer;
        await RunAsync("backup create backup");
        var bytes = IpfsContent.CreateFile(1000);
        var cid = await RunAsync($"add -Q --wait {_folder.Write("late", bytes)}");
        await cluster.RemoveAsync(cluster.Members[1]);

        Assert.Matches("Created the partial backup .*: 1 pin saved", await RunAsync("backup create backup", exitCode: 3));

        Assert.StartsWith("Removed 0 backups and kept 2", await RunAsync("backup prune --keep 1 backup"));
        await RunAsync($"backup get backup {cid} -o saved");
        Assert.Equal(bytes, await File.ReadAllBytesAsync(Path.Combine(_folder.Root, "saved")));
        if (!isRaft)
            await UntilOverviewAsync("The last backup is partial", isShown: true);
    }

    [KuboFact]
    public async Task A_cluster_notices_a_missing_disk_and_its_successor_continues_its_backups()
    {
        string root, denied, id;
        await using (var old = await ClusterBuilder.Peers(1).WithoutRepinning().StartAsync())
        {
            _peer = old.Members[0].Peer;
            _folder.Write("docs/good", "a good file"u8.ToArray());
            _folder.Write("docs/bad", "a rotting file"u8.ToArray());
            denied = await old.Members[0].Ipfs.AddFileAsync("withdrawn"u8.ToArray(), "only-hash=true");
            root = await RunAsync("add -Q -r --wait docs");
            await RunAsync($"deny add {denied}");
            await RunAsync("backup create --if-missing refuse backup");
            await UnmountAsync();
            id = (string)JsonNode.Parse(await RunAsync("--enc=json backup create --if-missing refuse backup"))!["id"]!;
            await UntilOverviewAsync("backups are missing", isShown: false);
        }

        await using var fresh = await ClusterBuilder.Peers(1).WithoutRepinning().StartAsync();
        _peer = fresh.Members[0].Peer;
        await RunAsync("backup create backup");
        Assert.Contains(id, await RunAsync("backup restore backup", exitCode: 1));
        Assert.Contains("Would restore 1 pin", await RunAsync($"backup restore --dry-run --id {id} backup {root}"));
        Assert.DoesNotContain(denied, await RunAsync("deny ls"));

        await PublishedPrograms.RunAsync("sed", ["-i", "s/rotting/ROTTING/", .. _folder.ListPacks()]);
        Assert.Contains($"{root}/bad lost", await RunAsync($"backup restore --id {id} backup {root}", exitCode: 3));
        Assert.Contains(denied, await RunAsync("deny ls"));
        Assert.Equal("a good file", await fresh.Members[0].Ipfs.CallAsync($"cat?arg={root}/good&offline=true"));

        await PublishedPrograms.RunAsync("sed", ["-i", "s/ROTTING/rotting/", .. _folder.ListPacks()]);
        await RunAsync($"pin rm {root}");
        await UntilOverviewAsync("\"pinCount\":\"0\"", isShown: true);
        await RunAsync($"backup restore --id {id} backup");
        await RunAsync("backup create --if-missing refuse backup");
        Assert.StartsWith("Removed 2 backups and kept 2", await RunAsync("backup prune --keep 1 backup"));
    }

    [KuboFact]
    public async Task The_last_release_shares_a_plain_location_and_reads_an_encrypted_one()
    {
        await using var cluster = await ClusterBuilder.Peers(1).WithoutRepinning().StartAsync();
        (_peer, var ipfs) = (cluster.Members[0].Peer, cluster.Members[0].Ipfs);
        await RunReleasedAsync("create backup");
        var bytes = IpfsContent.CreateFile();
        var file = await ipfs.AddFileAsync(bytes, "pin=false");
        var json = System.Text.Encoding.UTF8.GetBytes($"[{{\"/\":\"{file}\"}}]");
        var root = JsonNode.Parse(await ipfs.CallAsync("block/put?cid-codec=dag-json", json))!["Key"];
        await RunAsync($"pin add --wait --mode direct {root}");
        await RunAsync("backup create backup");
        await RunAsync($"pin add --wait {root}");
        await RunAsync("backup create backup");
        _folder.Write("names", [.. Enumerable.Repeat((byte)'7', 64)]);
        Assert.Contains("a new key", await RunAsync("backup create --encrypt --key-file key --names-secret names sealed"));

        Assert.Contains("is encrypted", await RunReleasedAsync("create sealed", exitCode: 1));
        await RunReleasedAsync("verify --read-data --key-file key sealed");
        Assert.StartsWith("Removed 1 backup and kept 2", await RunAsync("backup prune --keep 2 backup"));
        await RunReleasedAsync("verify --read-data backup");
        await AssertRestoresAsync(() => RunReleasedAsync("restore --merge backup"));
        await AssertRestoresAsync(() => RunAsync("backup restore --merge --key-file key --names-secret back sealed"));
        Assert.Equal(new string('7', 64) + "\n", await File.ReadAllTextAsync(Path.Combine(_folder.Root, "back")));

        async Task AssertRestoresAsync(Func<Task> restore)
        {
            await RunAsync($"pin rm {root}");
            await Eventually.HoldsAsync(async () => await new[] { ipfs }.CountCopiesAsync(file, bytes) == 0);
            await restore();
            Assert.True(await ipfs.HasFileAsync(file, bytes));
        }
    }

    /// <summary>Takes the location away for some runs. A backup in the bare mount point must not make it look right.</summary>
    private async Task UnmountAsync()
    {
        Directory.Move(_folder.Location, _folder.Location + "-disk");
        Assert.Contains("is mounted", await RunAsync("backup create backup"));
        await RunAsync("backup create --if-missing refuse backup", exitCode: 1);
        await UntilOverviewAsync("backups are missing", isShown: true);
        Directory.Delete(_folder.Location, recursive: true);
        Directory.Move(_folder.Location + "-disk", _folder.Location);
    }

    private Task UntilOverviewAsync(string text, bool isShown) =>
        Eventually.HoldsAsync(async () => (await _peer.JsonAsync("api/v1/overview"))!.ToJsonString().Contains(text) == isShown);

    private Task<string> RunAsync(string command, int exitCode = 0) => _folder.RunAsync(_peer.RestPort, "", command, exitCode);

    private Task<string> RunReleasedAsync(string command, int exitCode = 0) => _folder.RunAsync(
        _peer.RestPort, "", $"backup {command}", exitCode, Path.Combine(Path.GetDirectoryName(released.Service)!, "ipfs-cluster-ctl"));
}
