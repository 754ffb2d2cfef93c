using Cluster.Connector.Deletion;
using Cluster.Connector.Uploads;
using Cluster.Hosting.Stores;
using Cluster.Testing.FakeIpfs;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Tests.Collecting;

/// <summary>The parts of the peer's own collection that need no Kubo.</summary>
public sealed class CollectorCoreTests : IDisposable
{
    private static readonly Cid Root = CidPrefix.V1.Sum(Multicodec.Raw, "root"u8);

    private readonly string _folder = Directory.CreateTempSubdirectory("collector-").FullName;
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("cat", false, true)]
    [InlineData("swarm/peering/add", false, true)]
    [InlineData("pin/rm", false, true)]
    [InlineData("block/put", true, true)]
    [InlineData("pin/add", true, true)]
    [InlineData("block/put", false, false)]
    [InlineData("pin/add", false, false)]
    [InlineData("dag/import", true, false)]
    [InlineData("add", false, false)]
    [InlineData("files/cp", false, false)]
    [InlineData("repo/gc", false, false)]
    [InlineData("a/new/command", false, false)]
    public void Only_readers_and_our_own_fetches_leave_a_batch_valid(string command, bool isOwn, bool isValid)
    {
        var request = new KuboRequest(6, "b", command) { IsOwn = isOwn, Arguments = [Root.ToString()] };
        KuboRequest[] running = [request with { Id = 2, IsActive = true }, Look(5)];

        Assert.Equal(isValid, new RequestWindow([Look(5)]).Judge([Look(5), request, Look(7)]).Objection is null);
        Assert.Equal(isValid, new RequestWindow(running).Judge([request with { Id = 2 }, Look(5), Look(6)]).Objection is null);
    }

    [Fact]
    public void A_write_that_has_ended_before_the_first_look_does_not_count()
    {
        KuboRequest[] log = [new(4, "a", "add"), Look(5)];
        Assert.Null(new RequestWindow(log).Judge([.. log, Look(6)]).Objection);
    }

    [Fact]
    public void A_log_that_was_cleared_or_belongs_to_another_run_voids_a_batch()
    {
        var window = new RequestWindow([Look(5)]);

        Assert.NotNull(window.Judge([Look(5), Look(7)]).Objection);
        Assert.NotNull(window.Judge([Look(6)]).Objection);
        Assert.NotNull(window.Judge([Look(5) with { StartTime = "later" }, Look(6)]).Objection);
        Assert.NotNull(new RequestWindow([]).Judge([]).Objection);
    }

    [Fact]
    public async Task A_list_of_pins_that_a_shutdown_has_cut_short_fails()
    {
        await using var ipfs = new FakeIpfsDaemon(static request => request.Target.Contains("arg=", StringComparison.Ordinal)
            ? Step.Answer(500, """{"Message":"context canceled","Code":0,"Type":"error"}""")
            : Step.Answer(200, ""));
        await using var client = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", ipfs.Port) });
        var folder = CreateBlockFolder();
        var kubo = new OwnKubo(client, folder, new(folder));

        await Assert.ThrowsAnyAsync<KuboException>(async () => await kubo.ListPinsAsync(default).CountAsync());
    }

    [Fact]
    public void A_set_of_fingerprints_has_all_that_was_added_and_nothing_else()
    {
        var set = new FingerprintSet(seed: 1);
        var hashes = Enumerable.Range(0, 400_000)
            .Select(static i => Multihash.Create(MultihashCode.Identity, BitConverter.GetBytes(i))).ToList();

        Assert.DoesNotContain(false, hashes[..200_000].ConvertAll(set.Add));

        Assert.Equal(hashes[..200_000], hashes.FindAll(set.MayContain));
        Assert.False(set.Add(hashes[0]));
    }

    [Fact]
    public void A_file_returns_from_the_trash_but_never_over_a_new_one()
    {
        var folder = CreateBlockFolder();
        var trash = new BlockTrash(folder);
        var path = folder.GetPath(Root.Multihash);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        trash.Create();
        File.WriteAllText(path, "old");

        Assert.True(trash.TryMove(Root.Multihash));
        Assert.False(trash.TryMove(Root.Multihash));
        trash.RestoreAll();
        Assert.Equal("old", File.ReadAllText(path));

        trash.TryMove(Root.Multihash);
        File.WriteAllText(path, "newer");
        trash.RestoreAll();
        Assert.Equal(("newer", 3), (File.ReadAllText(path), -trash.Usage.ReadCorrection()));
        Assert.Empty(trash.Delete([Root.Multihash]));
    }

    [Fact]
    public Task The_trash_also_works_where_a_rename_takes_no_flags() =>
        RenameFilter.RunAsync(A_file_returns_from_the_trash_but_never_over_a_new_one);

    [Fact]
    public void Each_deleted_file_is_counted_before_the_next_one_goes()
    {
        var folder = CreateBlockFolder();
        var trash = new BlockTrash(folder);
        trash.Create();
        List<long> counted = [];

        trash.Delete(Enumerable.Range(0, 3).Select(number =>
        {
            // This is what the next start would find after a crash.
            counted.Add(-new BlockTrash(folder).Usage.ReadCorrection());
            var hash = CidPrefix.V1.Sum(Multicodec.Raw, [(byte)number]).Multihash;
            Directory.CreateDirectory(Path.GetDirectoryName(folder.GetPath(hash))!);
            File.WriteAllBytes(folder.GetPath(hash), new byte[100]);
            trash.TryMove(hash);
            return hash;
        }));

        Assert.Equal([0, 100, 200, 300], counted.Append(-trash.Usage.ReadCorrection()));
    }

    [Theory]
    [InlineData("/dev/fuse /mnt/any fuse rw,nosuid,nodev,relatime,user_id=0,group_id=0 0 0", "/mnt/any")]
    [InlineData("mfs /mnt/any fuse.rawBridge rw 0 0", "/mnt/any")]
    [InlineData("ipfs /ipfs zfs rw 0 0", null)]
    [InlineData("/dev/fuse /mnt/other fuse.sshfs rw 0 0", null)]
    [InlineData("fusectl /sys/fs/fuse/connections fusectl rw 0 0", null)]
    public void A_mount_of_Kubo_is_found_at_any_path(string line, string? path) =>
        Assert.Equal(path, KuboMounts.Find(["/dev/vda / ext4 rw 0 0", line, ""]));

    [Fact]
    public void A_collection_is_full_at_first_after_a_failure_and_once_in_its_interval()
    {
        var notes = new GarbageNotes(TimeSpan.FromDays(30), _time);
        Assert.Null(notes.Take(isFull: false));

        notes.Add(Root);
        Assert.Equal([Root], notes.Take(isFull: false)!);
        Assert.Empty(notes.Take(isFull: false)!);
        Assert.Null(notes.Take(isFull: true));

        notes.RequireFullCollection();
        Assert.Null(notes.Take(isFull: false));
        _time.Advance(TimeSpan.FromDays(30));
        Assert.Null(notes.Take(isFull: false));
    }

    [Fact]
    public void The_notes_outlast_a_clean_stop_but_no_crash()
    {
        var path = Path.Combine(_folder, "notes");
        GarbageNotes[] runs = [.. Enumerable.Range(0, 3).Select(_ => new GarbageNotes(TimeSpan.FromDays(30), _time))];
        runs[0].Take(isFull: true);
        runs[0].Add(Root);
        runs[0].Save(path);

        runs[1].Load(path);
        runs[2].Load(path);

        Assert.Equal([Root], runs[1].Take(isFull: false)!);
        Assert.Null(runs[2].Take(isFull: false));
    }

    [Fact]
    public async Task A_batch_holds_no_new_upload_back_beside_a_long_one()
    {
        var uploads = new UploadTracker(_time);
        var first = await uploads.BeginAsync(default);
        _time.Advance(UploadTracker.DrainTimeout);
        var batch = uploads.TryBeginBatchAsync(Timeout.InfiniteTimeSpan, default);

        for (var i = 0; i < 300; i++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(100));
            var next = uploads.BeginAsync(default);
            Assert.True(next.IsCompleted);
            (await next).Dispose();
            await Task.Yield();
        }

        first.Dispose();
        Assert.NotNull((await batch).Collection);
    }

    private static KuboRequest Look(long id) => new(id, "a", "diag/cmds");

    private BlockFolder CreateBlockFolder()
    {
        File.WriteAllText(Path.Combine(_folder, "SHARDING"), "/repo/flatfs/shard/v1/next-to-last/2\n");
        return BlockFolder.TryOpen(_folder)!;
    }
}
