using System.Diagnostics;
using Cluster.Connector.Writing;
using KuboRpc;
using static Cluster.Connector.Tests.Writing.WritingScenario;

namespace Cluster.Connector.Tests.Writing;

/// <summary>
/// The writer on real file systems, on a loop device. A copy of its image has all that has reached the device and nothing of the page
/// cache, so it is the disk after a power cut at that moment. One upload thus yields a cut at each of its steps.
/// </summary>
[Trait("Category", "Long")]
public sealed class RealDiskTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("disks-").FullName;

    private string Root => Path.Combine(_folder, "disk", "blocks");

    public static MatrixTheoryData<string, bool> Disks => new(["ext4", "xfs", "btrfs"], [false, true]);

    public void Dispose()
    {
        Run("for each in disk small; do ! mountpoint -q $each || umount -l $each; done");
        Directory.Delete(_folder, recursive: true);
    }

    [MountTheory, MemberData(nameof(Disks))]
    public async Task A_power_cut_at_any_step_breaks_no_promise(string type, bool syncsWhole)
    {
        Assert.Empty(await FindBreachesAsync(type, syncsWhole, commitsNames: false));
        Assert.Empty(await FindBreachesAsync(type, syncsWhole, commitsNames: true));
    }

    [MountTheory, InlineData("ext4"), InlineData("xfs"), InlineData("btrfs")]
    public async Task Without_its_syncs_the_upload_would_be_lost(string type) =>
        Assert.NotEmpty(await FindBreachesAsync(type, syncsWhole: false, commitsNames: true, syncs: false));

    [MountTheory, MemberData(nameof(Disks))]
    public async Task A_device_that_rejects_writes_fails_the_sync_and_the_upload(string type, bool syncsWhole)
    {
        // The file system believes in the size of its sparse image, and the writes fail only when they reach the device.
        Run("mkdir small; mount -t tmpfs -o size=200M none small");
        var (scenario, disk) = await MountAsync(type, syncsWhole, "small/image");
        Run("cat /dev/zero >small/ballast 2>/dev/null || true");
        var files = new BlockFiles(scenario.Folder, disk, scenario.Usage);
        KuboBlock[] blocks = [.. Enumerable.Range(10, 24).Select(static seed => CreateBlock(seed, 1 << 20))];

        await Assert.ThrowsAsync<BlockWriteException>(() => scenario.UploadAsync(files, blocks));

        Assert.True(files.HasSyncFailed);
        Assert.DoesNotContain(blocks, block => File.Exists(scenario.GetPath(block)));
    }

    [MountTheory, MemberData(nameof(Disks))]
    public async Task A_full_disk_fails_the_upload_and_gets_its_space_back(string type, bool syncsWhole)
    {
        var (scenario, disk) = await MountAsync(type, syncsWhole, "image");
        Run("fallocate -l $(($(df -B1 --output=avail disk | tail -1) - 12000000)) disk/ballast");
        var files = new BlockFiles(scenario.Folder, disk, scenario.Usage);

        var upload = scenario.UploadAsync(files, Enumerable.Range(10, 60).Select(static seed => CreateBlock(seed, 1 << 20)));

        Assert.Equal(KuboErrorCause.DiskFull, (await Assert.ThrowsAsync<BlockWriteException>(() => upload)).Cause);
        Assert.Empty(disk.ListFiles(files.Incoming));
        Run("sync -f disk");
        await scenario.UploadAsync(files);
        Assert.All(Uploaded, block => Assert.True(scenario.Has(disk, block)));
    }

    /// <summary>Uploads once, and returns the promises that the disk breaks after a cut at any step.</summary>
    /// <param name="type">The file system.</param>
    /// <param name="syncsWhole">Whether the writer uses <c>syncfs</c>.</param>
    /// <param name="commitsNames">Whether another program syncs before each cut, which can make names durable without their bytes.</param>
    /// <param name="syncs">Whether the writer syncs at all.</param>
    private async Task<HashSet<string>> FindBreachesAsync(string type, bool syncsWhole, bool commitsNames, bool syncs = true)
    {
        var (scenario, disk) = await MountAsync(type, syncsWhole, "image");
        List<KuboBlock[]> cuts = [];
        var stepped = new SteppedDisk(disk) { IsNotSynced = _ => !syncs };

        // Without that other program, the device gets no write but those of a sync.
        var previous = nameof(IDiskSync.SyncAsync);
        stepped.BeforeStep = name =>
        {
            var hasChanged = previous is not (nameof(IBlockDisk.Read) or nameof(IBlockDisk.BeginWrites));
            if (commitsNames ? hasChanged : previous == nameof(IDiskSync.SyncAsync) || name == nameof(IDiskSync.SyncAsync))
                Cut();
            previous = name;
        };
        await scenario.UploadAsync(scenario.Open(stepped));
        Cut();
        Run("umount disk");

        HashSet<string> breaches = [];
        foreach (var (index, named) in cuts.Index())
        {
            Run($"mount -o loop{(type == "xfs" ? ",nouuid" : "")} cut{index} disk");
            if (await scenario.FindBreachAsync(new LinuxBlockDisk(Root), named, isAcknowledged: index == cuts.Count - 1) is { } breach)
                breaches.Add($"{breach} after cut {index}");
            Run($"umount disk; rm cut{index}");
        }

        return breaches;

        void Cut()
        {
            Run($"{(commitsNames ? "echo >>disk/other; sync disk/other;" : "")} cp --sparse=always image cut{cuts.Count}");
            cuts.Add(scenario.ListNamed(disk));
        }
    }

    private async Task<(WritingScenario Scenario, LinuxBlockDisk Disk)> MountAsync(string type, bool syncsWhole, string image)
    {
        var isUsable = File.Exists($"/usr/sbin/mkfs.{type}") && File.ReadAllText("/proc/filesystems").Contains($"\t{type}\n");
        Assert.SkipUnless(isUsable, $"Needs {type} and its mkfs.");

        // No periodic write may fall into the copying of the image.
        var (format, options) = type switch
        {
            "ext4" => ("-b 4096 -E lazy_itable_init=0", "loop,commit=300"),
            "btrfs" => ("", "loop,commit=300"),
            _ => ("", "loop"),
        };
        Run($"mkdir -p disk; rm -f {image}; truncate -s 320M {image}; /usr/sbin/mkfs.{type} -q {format} {image}");
        Run($"fallocate --dig-holes {image}; mount -o {options} {image} disk; mkdir disk/blocks");
        var scenario = new WritingScenario(Root);
        Run("sync -f disk");
        var disk = new LinuxBlockDisk(Root) { MinPathsOfWholeSync = syncsWhole ? 0 : int.MaxValue };
        await scenario.PrepareAsync(new LinuxBlockDisk(Root));
        return (scenario, disk);
    }

    private void Run(string script)
    {
        var start = new ProcessStartInfo("/bin/sh", ["-ec", $"exec 2>&1; {script}"]) { WorkingDirectory = _folder };
        start.RedirectStandardOutput = true;
        using var shell = Process.Start(start)!;
        var output = shell.StandardOutput.ReadToEnd();
        shell.WaitForExit();
        Assert.True(shell.ExitCode == 0, $"{script}: {output}");
    }
}
