using System.Text.RegularExpressions;

namespace Cluster.EndToEnd.Tests.Setup;

/// <summary>Accidents with a second disk. It is mounted at <c>~/mnt</c>, in a mount namespace that only the peer has.</summary>
[Trait("Category", "EndToEnd")]
public sealed partial class MissingDiskTests
{
    private const string Service = "ipfs-cluster-service";
    private const string Daemon = Service + " daemon --init --with-ipfs --ipfs-network local";
    private const string Status = "curl -s -o /dev/null -w '%{http_code}' http://127.0.0.1:9094/allocations";
    private const string Add = "echo kept >file; ipfs-cluster-ctl add -Q --wait file 2>/dev/null";
    private const int DiskBytes = 400_000_000;

    [MachineFact]
    public Task A_closed_peer_waits_for_its_disk_and_stays_closed_on_a_new_one() => LoseDatabasesAsync("crdt", "CLUSTER_PEBBLE_FOLDER");

    [MachineFact, Trait("Category", "Long")]
    public Task A_closed_Raft_peer_waits_for_its_disk_and_stays_closed() => LoseDatabasesAsync("raft", "CLUSTER_RAFT_DATAFOLDER");

    [MachineTheory, Trait("Category", "Long")]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task A_missing_repository_is_not_created_in_the_mount_point(string mode)
    {
        using SmallDisk disk = SmallDisk.Mount(DiskBytes), other = SmallDisk.Mount(DiskBytes);
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        await one.StartAsync(WithDisk(disk, $"CLUSTER_KUBO_FOLDER=$HOME/mnt/ipfs {Daemon} --consensus {mode}"));
        var cid = (await one.RunAsync(Add)).Trim();

        await UnplugAsync(one);
        Assert.Contains($"the IPFS repository is missing from {one.Home}/mnt/ipfs", await RefuseAsync(one));
        await one.StartAsync(WithDisk(disk, Daemon));
        Assert.Equal("kept", (await one.RunAsync($"ipfs-cluster-ctl cat {cid} | cat")).Trim());
        await one.RunAsync("ipfs-cluster-ctl ipfs gc");
        Assert.Equal(0, await one.SignalAsync("TERM"));

        // The other disk has the repository of a user who pins nothing, and is so full that a collection would be due at once.
        var ipfs = $"IPFS_PATH={other.Folder}/ipfs ipfs";
        await one.RunAsync($"{ipfs} init --profile=test; {ipfs} config Datastore.StorageMax 20MB; head -c 18500000 /dev/urandom >large");
        var unpinned = (await one.RunAsync($"{ipfs} add -Q --pin=false large")).Trim();
        var refusal = await one.RunAsync(WithDisk(other, Daemon), exitCode: 1);
        Assert.Contains("is not the one that this peer has used", refusal);
        await one.RunAsync(Cure().Match(refusal).Value);
        await one.StartAsync(WithDisk(other, Daemon));
        await one.RunAsync("echo later >file; ipfs-cluster-ctl add --wait file");
        Assert.Contains("ipfs allow-gc", await one.RunAsync("ipfs-cluster-ctl ipfs gc", exitCode: 1));
        Assert.Equal(0, await one.SignalAsync("TERM"));
        await one.RunAsync($"{ipfs} --offline cat {unpinned} | cmp - large");
    }

    [MachineTheory, Trait("Category", "Long")]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task Blocks_behind_a_link_are_measured_there_and_their_pins_go_with_them(string mode)
    {
        using SmallDisk disk = SmallDisk.Mount(DiskBytes), spare = SmallDisk.Mount(DiskBytes);
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        await one.StartAsync($"{Daemon} --consensus {mode}");
        var cid = (await one.RunAsync(Add)).Trim();
        Assert.Equal(0, await one.SignalAsync("TERM"));
        await one.RunAsync($"cd .ipfs-cluster/ipfs; mv blocks {disk.Folder}; ln -s ~/mnt/blocks blocks");

        await one.StartAsync(WithDisk(disk, Daemon));
        Assert.Matches(@"has space for only 3\d\dMB more", await one.RunAsync(WithDisk(disk, $"{Service} doctor")));
        await UnplugAsync(one);
        Assert.Contains($"is missing from {one.Home}/.ipfs-cluster/ipfs/blocks", await RefuseAsync(one));

        await one.RunAsync($"{Service} stores replace ~/mnt");
        await one.StartAsync(WithDisk(spare, Daemon));
        Assert.Contains("not pinned", await one.RunAsync($"curl -s -X POST 'http://127.0.0.1:5001/api/v0/pin/ls?arg={cid}'"));
        await one.ObserveAsync("! ipfs-cluster-ctl health copies", static text => NoneHealthy().IsMatch(text));
        await one.RunAsync(Add);
        Assert.Equal("kept", (await one.RunAsync($"ipfs-cluster-ctl cat {cid} | cat")).Trim());
    }

    [MachineTheory, Trait("Category", "Long")]
    [InlineData("crdt")]
    [InlineData("raft")]
    public async Task A_peer_goes_on_beside_a_Kubo_that_has_lost_its_disk_and_says_so(string mode)
    {
        using var disk = SmallDisk.Mount(DiskBytes);
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using MachineFixture one = new(network, "one", PublishedPrograms.Out), kubo = new(network, "one", PublishedPrograms.Out);
        const string Kubo = "IPFS_PATH=$HOME/mnt/ipfs ipfs daemon --init --init-profile=test --api /ip4/127.0.0.1/tcp/5001";
        await kubo.StartAsync(WithDisk(disk, Kubo), "Daemon is ready");
        await one.StartAsync($"{Service} daemon --init --consensus {mode}");
        await one.RunAsync(Add);
        await one.ObserveAsync("cat .ipfs-cluster/stores.json", static text => text.Contains("ipfs_daemon"));
        Assert.StartsWith("Unknown: ", await one.RunAsync("ipfs-cluster-ctl health public", exitCode: 1));

        await kubo.SignalAsync("KILL");
        await kubo.StartAsync(Kubo, "Daemon is ready");

        await one.ObserveAsync("! ipfs-cluster-ctl health summary", static text => text.Contains("has another identity"));
        Assert.Contains("problem [stores]", await one.RunAsync($"{Service} doctor", exitCode: 1));
        await one.ObserveAsync("! ipfs-cluster-ctl health copies", static text => NoneHealthy().IsMatch(text));
        await one.RunAsync(Add);
    }

    private static async Task LoseDatabasesAsync(string mode, string variable)
    {
        using SmallDisk disk = SmallDisk.Mount(DiskBytes), spare = SmallDisk.Mount(DiskBytes);
        await using var network = await MachineFixture.CreateNetworkAsync("one");
        await using var one = new MachineFixture(network, "one", PublishedPrograms.Out);
        await one.StartAsync(WithDisk(disk, $"{variable}=$HOME/mnt/cluster {Daemon} --consensus {mode}"));
        var cid = (await one.RunAsync(Add)).Trim();
        await one.RunAsync("ipfs-cluster-ctl users add --role admin root; ipfs-cluster-ctl keys create root >key");

        await UnplugAsync(one);
        var refusal = await RefuseAsync(one);
        Assert.Contains($"the pinset is missing from {one.Home}/mnt/cluster", refusal);
        await one.StartAsync(WithDisk(disk, Daemon));
        Assert.Contains(cid, await one.RunAsync("CLUSTER_API_KEY=$(cat key) ipfs-cluster-ctl pin ls | cat"));
        Assert.Equal(0, await one.SignalAsync("TERM"));

        await one.RunAsync(Cure().Match(refusal).Value);
        await one.StartAsync(WithDisk(spare, Daemon));
        Assert.Equal("401", (await one.RunAsync(Status)).Trim());
        Assert.Contains("open-apis", await one.RunAsync($"{Service} doctor", exitCode: 1));
        Assert.Equal(0, await one.SignalAsync("TERM"));
        Assert.Contains("is not the one that this peer has used", await one.RunAsync(WithDisk(disk, Daemon), exitCode: 1));

        await one.RunAsync($"{Service} open-apis");
        await one.StartAsync(WithDisk(spare, Daemon));
        Assert.StartsWith("20", await one.RunAsync(Status));

        // Kubo has lost its pin too, so nothing protects the blocks. A new upload does not show that the pinset is complete.
        await one.RunAsync($"curl -sf -X POST 'http://127.0.0.1:5001/api/v0/pin/rm?arg={cid}'");
        await one.RunAsync("echo later | ipfs-cluster-ctl add --wait -");
        var skipped = await one.RunAsync("ipfs-cluster-ctl --enc json ipfs gc", exitCode: 1);
        Assert.Contains("older than its records", skipped);
        Assert.Contains("ipfs allow-gc", await one.RunAsync("ipfs-cluster-ctl health summary", exitCode: 1));
        var read = $"curl -s -X POST 'http://127.0.0.1:5001/api/v0/cat?offline=true&arg={cid}'";
        Assert.Equal("kept", (await one.RunAsync(read)).Trim());

        Assert.Contains("--force", await one.RunAsync("! ipfs-cluster-ctl ipfs allow-gc one 2>&1"));
        await one.RunAsync("ipfs-cluster-ctl ipfs allow-gc --force one");
        await one.RunAsync("ipfs-cluster-ctl ipfs gc");
        Assert.Contains("not found", await one.RunAsync(read));
    }

    private static string WithDisk(SmallDisk disk, string command) =>
        $"unshare --mount sh -c 'mkdir -p ~/mnt && mount --bind {disk.Folder} ~/mnt && exec env {command}'";

    private static async Task UnplugAsync(MachineFixture machine)
    {
        await machine.RunAsync($"nsenter --target {machine.ProcessId} --mount umount --lazy ~/mnt");
        Assert.Equal(1, await machine.WaitForExitAsync());
        Assert.Matches("The peer has stopped: .* is missing from .* Mount the disk .* stores replace", machine.Log);
    }

    /// <summary>Starts the peer without its disk, and returns its output. Nothing may have been written to the mount point.</summary>
    private static async Task<string> RefuseAsync(MachineFixture machine)
    {
        var output = await machine.RunAsync(Daemon, exitCode: 1);
        Assert.Empty(Directory.GetFileSystemEntries(Path.Combine(machine.Home, "mnt")));
        return output;
    }

    [GeneratedRegex(@"ipfs-cluster-service --config \S+ stores replace [^\r\n]+")]
    private static partial Regex Cure();

    [GeneratedRegex(@"healthy +0\b")]
    private static partial Regex NoneHealthy();
}
