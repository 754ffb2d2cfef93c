using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;

namespace Cluster.EndToEnd.Tests.Recovery;

/// <summary>The procedures of <c>docs/operate/recovery.md</c>, on real peers beside Kubo.</summary>
[Trait("Category", "EndToEnd")]
public sealed class RecoveryTests
{
    [KuboTheory]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task A_lone_peer_with_damaged_data_ends_and_recovers_by_copy_or_export(string mode)
    {
        await using var cluster = new RecoveryFixture(mode);
        await cluster.StartAsync(1);
        var peer = cluster.Peer;
        await cluster.PinAsync();
        await peer.StopDaemonAsync();
        RecoveryFixture.Copy(cluster.Data, cluster.Data + ".backup");
        await peer.StartDaemonAsync();
        await cluster.PinAsync();
        await cluster.PinAsync();

        // The supervisor of a ready peer must not restart this service for ever.
        RecoveryFixture.FlipBit(Directory.GetFiles(cluster.Database, "*.log").Max()!);
        ProcessTable.Signal(peer.Services()["cluster-consens"], ProcessTable.SigKill);
        await cluster.UntilAsync("the peer has ended", () => Task.FromResult(!peer.Runs));
        await cluster.AssertRefusesAsync();

        RecoveryFixture.Copy(cluster.Data + ".backup", cluster.Data);
        await peer.StartDaemonAsync();
        await cluster.AssertContentAsync(pins: 1);
        Assert.Contains("lacks 2 earlier pins", peer.Log);
        await peer.StopDaemonAsync();

        File.Delete(Path.Combine(cluster.Database, "CURRENT"));
        File.Delete(Path.Combine(cluster.Tracker, "CURRENT"));
        var export = Path.Combine(peer.Folder, "salvaged.json");
        await File.WriteAllTextAsync(export, "no export");
        var failed = await PublishedPrograms.RunAsync(PublishedPrograms.Service, ["-c", peer.Folder, "state", "import", "-f", export]);
        Assert.Equal(1, failed.ExitCode);
        await cluster.AssertRefusesAsync();
        await peer.RunOfflineAsync("state", "export", "--salvage", "-f", export);
        await peer.RunOfflineAsync("state", "import", "-f", export);
        await peer.StartDaemonAsync();
        await cluster.AssertContentAsync(pins: 1);
    }

    [KuboTheory]
    [InlineData("crdt", 2)]
    [InlineData("raft", 3)]
    public async Task A_member_with_old_or_damaged_data_recovers_from_its_cluster(string mode, int peers)
    {
        await using var cluster = new RecoveryFixture(mode);
        await cluster.StartAsync(peers);
        var peer = cluster.Peer;
        var (again, byHand) = (IpfsContent.CreateFile(1000), IpfsContent.CreateFile(1000));
        string[] cids = [await cluster.PinAsync(again), await cluster.PinAsync(byHand), await cluster.PinAsync()];
        await peer.StopDaemonAsync();
        RecoveryFixture.Copy(cluster.Data, cluster.Data + ".backup");

        // A new tracker, and in Raft mode a snapshot.
        Directory.Delete(cluster.Tracker, recursive: true);
        if (mode == "raft")
            File.Delete(Path.Combine(cluster.Data, "members"));
        await cluster.UnpinAsync(cids[0]);
        await cluster.UnpinAsync(cids[1]);
        for (var i = 0; i < 40; i++)
            await cluster.First.PinAsync(InlineCids.Create(27, i));
        await peer.StartDaemonAsync();
        await cluster.UntilUnpinnedAsync(cids[0]);
        await cluster.UntilUnpinnedAsync(cids[1]);
        await cluster.PinByHandAsync(byHand);
        await cluster.PinAsync(again);
        await peer.StopDaemonAsync();

        RecoveryFixture.Copy(cluster.Data + ".backup", cluster.Data);
        await cluster.UnpinAsync(cids[2]);
        await peer.StartDaemonAsync();
        await cluster.UntilUnpinnedAsync(cids[2]);
        await cluster.AssertContentAsync(pins: 41);

        // The cluster must have the last unpin before this peer forgets it.
        await cluster.PinAsync();
        await peer.StopDaemonAsync();
        if (mode == "raft")
            await AssertRaftFilesAreCheckedAsync(cluster);
        RecoveryFixture.FlipBit(Directory.GetFiles(cluster.Database, "*.sst").Max()!);
        await cluster.AssertRefusesAsync();
        await peer.RunOfflineAsync("state", "cleanup", "-f");
        await cluster.JoinAsync();
        await cluster.AssertContentAsync(pins: 42);
    }

    [KuboFact]
    public async Task Damage_in_a_pinset_that_is_checked_after_the_start_ends_the_peer_too()
    {
        await using var cluster = new RecoveryFixture("crdt");
        await cluster.StartAsync(1);
        var cid = await cluster.PinAsync();
        await cluster.Peer.StopDaemonAsync();

        // The database holds each record three times, which makes 75 MB.
        var export = Path.Combine(cluster.Peer.Folder, "large.json");
        var filler = Enumerable.Range(0, 250)
            .Select(i => (Cid: InlineCids.Create(33, i), Name: Convert.ToBase64String(IpfsContent.CreateFile(75_000))))
            .Select(pin => $$"""{"cid":"{{pin.Cid}}","type":"meta-pin","name":"{{pin.Name}}"}""");
        await File.WriteAllLinesAsync(export, filler.Append($$"""{"cid":"{{cid}}"}"""));
        await cluster.Peer.RunOfflineAsync("state", "import", "-f", export);
        var tables = new DirectoryInfo(cluster.Database).GetFiles("*.sst");
        Assert.True(tables.Sum(table => table.Length) > 64 << 20);
        foreach (var table in tables.Where(table => table.Length > 1 << 20))
            RecoveryFixture.FlipBit(table.FullName);

        var (code, output) = await PublishedPrograms.RunAsync(PublishedPrograms.Service, ["--config", cluster.Peer.Folder, "daemon"]);
        Assert.True(code == 65, output);
        Assert.Contains("state cleanup", output);
        await cluster.Peer.RunOfflineAsync("state", "cleanup", "-f");
        await cluster.Peer.StartDaemonAsync();
        await cluster.AssertContentAsync(pins: 0);
    }

    private static async Task AssertRaftFilesAreCheckedAsync(RecoveryFixture cluster)
    {
        // The last bit is the sign of the term.
        var vote = Path.Combine(cluster.Data, "log", "votes", "state");
        var whole = await File.ReadAllBytesAsync(vote);
        await File.WriteAllBytesAsync(vote, [.. whole[..^1], 0x80]);
        await cluster.AssertRefusesAsync();
        await File.WriteAllBytesAsync(vote, whole);

        Directory.Move(cluster.Database, cluster.Data + ".lost");
        await cluster.AssertRefusesAsync();
        Directory.Move(cluster.Data + ".lost", cluster.Database);
    }
}
