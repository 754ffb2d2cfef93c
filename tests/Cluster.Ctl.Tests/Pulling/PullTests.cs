using System.Runtime.Versioning;
using System.Security.Cryptography;
using Cluster.Contracts.Api.V1;
using Cluster.Ctl.Folders;
using Cluster.Ctl.Ignoring;
using Cluster.Ctl.Mirroring;
using Cluster.Ctl.Pulling;
using Cluster.Fuzzing;
using Cluster.RestClient;
using Ipld;

namespace Cluster.Ctl.Tests.Pulling;

/// <summary>Pulls into a real directory from a fake peer, whose files have blocks of 100 bytes.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class PullTests : IDisposable
{
    private static readonly CopyOptions Deleting = new() { Deletes = true };
    private static readonly CopyOptions Forcing = new() { Deletes = true, Forces = true };

    private readonly string _folder = Directory.CreateTempSubdirectory("pull-").FullName;
    private readonly FakeFolderPeer _peer = new();

    private string Copy => $"{_folder}/copy";

    private string StatePath => $"{_folder}/cache/state";

    private int FetchedBlocks => _peer.Sent.Count(static form => form != NodeForm.Outline);

    public void Dispose()
    {
        Unlock(new(_folder));
        Directory.Delete(_folder, recursive: true);

        static void Unlock(DirectoryInfo directory)
        {
            directory.UnixFileMode = (UnixFileMode)0b111_000_000;
            foreach (var inner in directory.GetDirectories().Where(static inner => inner.LinkTarget is null))
                Unlock(inner);
        }
    }

    [Fact]
    public async Task A_copy_gets_modes_dates_and_links_but_no_setuid_bit()
    {
        var inner = _peer.Directory(0b101_101_101, ("tool", _peer.File("run", 0b100_111_101_101)), ("empty", _peer.File("")));
        var root = _peer.Directory(("locked", inner), ("link", _peer.Link("locked/tool")));

        Assert.Equal(3, (await PullAsync(root)).Counts.New);

        var tool = FileStamp.Read($"{Copy}/locked/tool").Stamp;
        Assert.Equal((0b111_101_101u, new FileTime(1_000_000, 123_456_789)), (tool.Mode, tool.Modified));
        Assert.Equal("run", Read("link"));
        Assert.Empty(await DiffAsync(root));

        // A read-only directory is opened for the change, and closed again.
        await PullAsync(_peer.Directory(("locked", _peer.Directory(0b101_101_101, ("new", _peer.File("new"))))), Deleting);
        var locked = FileStamp.Read($"{Copy}/locked").Stamp;
        Assert.Equal((0b101_101_101u, new FileTime(2_000_000, 7)), (locked.Mode, locked.Modified));
        Assert.Equal(["locked", "locked/new"], List());
    }

    [Theory]
    [InlineData("..")]
    [InlineData("../escaped")]
    [InlineData("a/../../escaped")]
    [InlineData("link/escaped")]
    [InlineData("ABSOLUTE")]
    [InlineData(".")]
    [InlineData("")]
    [InlineData("nul\0byte")]
    [InlineData(".ipfs-cluster-pull-0123456789abcdef")]
    public async Task An_unsafe_name_is_listed_and_the_rest_is_pulled(string name)
    {
        name = name.Replace("ABSOLUTE", $"{_folder}/escaped", StringComparison.Ordinal);
        foreach (var entry in (FolderEntry[])[_peer.File("bad"), _peer.Directory(("escaped", _peer.File("bad"))), _peer.Link("..")])
        {
            var pull = await PullAsync(_peer.Directory((name, entry), ("link", _peer.Link("..")), ("good", _peer.File("good"))), Forcing);

            Assert.Equal(name, Assert.Single(pull.Problems).Path);
            Assert.Equal(["good", "link"], List());
            Assert.Equal(["cache", "copy"], Directory.GetFileSystemEntries(_folder).Select(Path.GetFileName).Order());
        }
    }

    [Fact]
    public async Task No_link_of_any_version_is_followed()
    {
        var outside = Directory.CreateDirectory($"{_folder}/outside").FullName;
        File.WriteAllText($"{outside}/file", "precious");
        var before = (FileStamp.Read(outside), FileStamp.Read($"{outside}/file"));
        var links = _peer.Directory(("directory", _peer.Link(outside)), ("file", _peer.Link($"{outside}/file")));
        var inner = _peer.Directory(0b111_111_111, ("file", _peer.File("bad")));
        var plain = _peer.Directory(("directory", inner), ("file", _peer.File("bad", 0b111_111_111)));

        foreach (var version in (FolderEntry[])[links, plain, links, _peer.Directory()])
            Assert.Empty((await PullAsync(version, Deleting)).Problems);
        Assert.Single((await PullAsync(_peer.Directory(("twice", _peer.Link(outside)), ("twice", inner)), Forcing)).Problems);
        File.CreateSymbolicLink($"{Copy}/directory", outside);
        File.CreateSymbolicLink($"{Copy}/{LocalFiles.GetTemporaryName("file")}", $"{outside}/file");
        Assert.Equal("directory", Assert.Single((await PullAsync(plain)).Problems).Path);
        Assert.Empty((await PullAsync(plain, Forcing)).Problems);

        Assert.Equal(before, (FileStamp.Read(outside), FileStamp.Read($"{outside}/file")));
        Assert.Empty(await DiffAsync(plain));
    }

    [Fact]
    public async Task No_change_reaches_a_hard_link_outside_of_the_copy()
    {
        var bare = _peer.File("bare", mode: null);
        await PullAsync(_peer.Directory(
            ("mode", _peer.File("a")), ("date", _peer.File("b")), ("twin", bare), ("open", _peer.File("c", 0b111_111_111))));
        File.WriteAllText($"{Copy}/{LocalFiles.GetTemporaryName("resumed")}", "half");
        using var snapshot = System.Diagnostics.Process.Start("cp", ["-al", Copy, $"{_folder}/snapshot"]);
        await snapshot.WaitForExitAsync(TestContext.Current.CancellationToken);
        await PullAsync(_peer.Directory(("twin", bare)), path: ["twin"]);
        var before = DescribeSnapshot();
        var next = _peer.Directory(
            ("mode", _peer.File("a", 0b110_110_110)), ("date", _peer.File("b", seconds: 5)), ("open", bare), ("resumed", _peer.File("d")));

        Assert.Empty((await PullAsync(next, Deleting)).Problems);

        Assert.Equal(5, before.Count);
        Assert.Equal(before, DescribeSnapshot());
        Assert.Empty(await DiffAsync(next));

        List<FileStamp> DescribeSnapshot() =>
            LocalFiles.List($"{_folder}/snapshot").ConvertAll(static entry => entry.Stamp with { Changed = default });
    }

    [Fact]
    public async Task Local_changes_are_kept_until_they_are_forced()
    {
        string[] names = ["edited", "disguised", "touched", "deleted", "dropped", "dropped-edited"];
        await PullAsync(_peer.Directory([.. names.Select(name => (name, _peer.File($"old {name}")))]));
        foreach (var name in (string[])["edited", "dropped-edited", "created", "clash"])
            File.WriteAllText($"{Copy}/{name}", "mine");
        File.WriteAllText($"{Copy}/disguised", "own disguised");
        LocalFiles.SetDate($"{Copy}/disguised", new(1_000_000, 123_456_789));
        File.SetLastWriteTimeUtc($"{Copy}/touched", DateTime.UnixEpoch);
        File.Delete($"{Copy}/deleted");
        var next = _peer.Directory([.. names[..4].Append("clash").Select(name => (name, _peer.File("new")))]);

        // Without --checksum, the test could be faster than the clock of the file system.
        var plain = await PullAsync(next, new() { ReadsAll = true });
        Assert.Equal(["clash", "disguised", "edited"], plain.Problems.Select(static problem => problem.Path).Order());
        Assert.Equal((1, 1, 0, 2), (plain.Counts.New, plain.Counts.Changed, plain.Counts.Removed, plain.Counts.Surplus));
        var deleting = await PullAsync(next, Deleting with { ReadsAll = true });
        Assert.Equal((5, 1), (deleting.Problems.Count, deleting.Counts.Removed));
        Assert.Equal(["mine", "mine", "new", "own disguised", "mine", "mine", "new"], List().Select(Read));

        Assert.Empty((await PullAsync(next, Forcing)).Problems);
        Assert.Empty(await DiffAsync(next));
    }

    [Fact]
    public async Task Local_modes_and_empty_directories_are_kept_until_they_are_forced()
    {
        const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        var same = ("same", _peer.File("same"));
        var old = _peer.File("old");
        var empty = _peer.Directory();
        await PullAsync(_peer.Directory(same, ("newer", old), ("dropped", old), ("opened", old), ("inner", empty), ("gone", empty)));
        foreach (var name in (string[])["same", "newer", "dropped"])
            File.SetUnixFileMode($"{Copy}/{name}", Private);
        File.SetUnixFileMode($"{Copy}/inner", Private | UnixFileMode.UserExecute);
        Directory.CreateDirectory($"{Copy}/mine/empty");
        var next = _peer.Directory(
            same, ("newer", _peer.File("new")), ("opened", _peer.File("old", 0b110_110_110)), ("inner", _peer.Directory(("added", old))));

        for (var night = 0; night < 2; night++)
        {
            var pull = await PullAsync(next, Deleting);
            Assert.Equal(["dropped", "inner", "mine/empty", "newer", "same"], pull.Problems.Select(static each => each.Path).Order());
            Assert.Equal(["dropped", "inner", "inner/added", "mine", "mine/empty", "newer", "opened", "same"], List());
            Assert.Equal(Private, File.GetUnixFileMode($"{Copy}/same"));
            Assert.Equal(Private | UnixFileMode.UserExecute, File.GetUnixFileMode($"{Copy}/inner"));
        }

        Assert.Empty((await PullAsync(next, Forcing)).Problems);
        Assert.Empty(await DiffAsync(next));
    }

    [Fact]
    public async Task A_file_that_is_edited_during_the_pull_is_kept()
    {
        await PullAsync(_peer.Directory(("notes", _peer.File("old"))));
        _peer.BeforeBlock = () => File.WriteAllText($"{Copy}/notes", "just typed");

        Assert.Single((await PullAsync(_peer.Directory(("notes", _peer.File("new"))))).Problems);

        Assert.Equal("just typed", Read(Assert.Single(List())));
    }

    [Fact]
    public async Task A_directory_gives_way_to_a_file_only_with_delete()
    {
        await PullAsync(_peer.Directory(("x", _peer.Directory(("inner", _peer.File("inner"))))));
        var next = _peer.Directory(("x", _peer.File("file")), ("moved", _peer.File("inner")));

        Assert.Contains("--delete", Assert.Single((await PullAsync(next, new() { Forces = true })).Problems).Reason);
        Assert.Equal("inner", Read("x/inner"));
        Assert.Empty((await PullAsync(next, Deleting)).Problems);
        Assert.Empty(await DiffAsync(next));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_renamed_directory_and_a_new_date_fetch_no_content(bool deletes)
    {
        var inner = _peer.Directory(("small", _peer.File("small")), ("large", _peer.File(CreateBytes(1000))));
        await PullAsync(_peer.Directory(("before", inner), ("dated", _peer.File(CreateBytes(900)))));
        var next = _peer.Directory(("after", inner), ("twin", inner), ("dated", _peer.File(CreateBytes(900), seconds: 5)));

        var pull = await PullAsync(next, new() { Deletes = deletes });

        Assert.Equal((0, 4, 1, deletes ? 2 : 0), (FetchedBlocks, pull.Counts.New, pull.Counts.Changed, pull.Counts.Removed));
        Assert.Equal(deletes ? [] : ["added   before/\n"], await DiffAsync(next));
        await PullAsync(next);
        Assert.Empty(_peer.Sent);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task A_large_file_fetches_only_the_blocks_that_differ(bool rawLeaves, bool trickle)
    {
        _peer.Options = _peer.Options with { RawLeaves = rawLeaves, Trickle = trickle };
        var bytes = CreateBytes(40_000);
        await PullAsync(_peer.Directory(("log", _peer.File(bytes[..39_950], mode: null))));
        bytes[20_000]++;

        await PullAsync(_peer.Directory(("log", _peer.File(bytes, mode: null))));

        Assert.Equal(bytes, File.ReadAllBytes($"{Copy}/log"));
        Assert.InRange(FetchedBlocks, 3, 6);
    }

    [Fact]
    public async Task A_broken_pull_leaves_the_old_file_and_the_next_one_continues()
    {
        await PullAsync(_peer.Directory(("large", _peer.File("old"))));
        var next = _peer.Directory(("large", _peer.File(CreateBytes(10_000))));
        _peer.BeforeBlock = () => _ = FetchedBlocks < 71 ? 0 : throw FakeFolderPeer.CreateRefusal();
        await Assert.ThrowsAsync<ClusterApiException>(() => PullAsync(next));
        Assert.Equal("old", Read("large"));
        _peer.BeforeBlock = static () => { };

        await PullAsync(next);

        Assert.Equal(31, FetchedBlocks);
        Assert.Equal(CreateBytes(10_000), File.ReadAllBytes($"{Copy}/{Assert.Single(List())}"));
    }

    [Fact]
    public async Task A_pull_outlasts_broken_connections_and_fetches_each_block_once()
    {
        var blocks = 0;
        _peer.BeforeBlock = () => _ = ++blocks % 10 > 0 ? 0 : throw new ClusterApiException("the response has broken off");

        await PullAsync(_peer.Directory(("large", _peer.File(CreateBytes(10_000)))));

        Assert.Equal(101, FetchedBlocks);
        Assert.Equal(CreateBytes(10_000), File.ReadAllBytes($"{Copy}/large"));
    }

    [Fact]
    public async Task The_files_of_a_killed_pull_do_not_count_as_local_changes()
    {
        await PullAsync(CreateVersion("first"));
        using (var state = CopyState.Open(StatePath))
        {
            // A pull that is killed has written its journal and its files, and no state.
            state.Mark("a", ContentDigest.Compute("second a"u8));
            state.Mark("only-second", ContentDigest.Compute("second"u8));
            state.MarkDirectory("empty");
        }

        File.WriteAllText($"{Copy}/a", "second a");
        Directory.CreateDirectory($"{Copy}/empty");
        File.WriteAllText($"{Copy}/only-second", "second");
        File.WriteAllText($"{Copy}/{LocalFiles.GetTemporaryName("gone")}", "half");

        Assert.Empty((await PullAsync(CreateVersion("third"))).Problems);
        Assert.Empty((await PullAsync(CreateVersion("third"), Deleting)).Problems);
        Assert.Equal(["third a", "third b"], List().Select(Read));

        FolderEntry CreateVersion(string text) => _peer.Directory(("a", _peer.File($"{text} a")), ("b", _peer.File($"{text} b")));
    }

    [Fact]
    public async Task Without_its_state_a_pull_compares_content_and_keeps_what_differs()
    {
        var large = ("large", _peer.File(CreateBytes(30_000)));
        await PullAsync(_peer.Directory(large, ("small", _peer.File("same")), ("other", _peer.File(CreateBytes(500)))));
        File.WriteAllBytes(StatePath, File.ReadAllBytes(StatePath)[..^1]);

        var pull = await PullAsync(_peer.Directory(large, ("small", _peer.File("same")), ("other", _peer.File(new byte[500]))));

        Assert.Equal(("other", 0), (Assert.Single(pull.Problems).Path, FetchedBlocks));
    }

    [Fact]
    public async Task Lost_blocks_are_listed_and_never_taken_for_an_empty_directory()
    {
        await PullAsync(_peer.Directory(("directory", _peer.Directory(("inner", _peer.File("inner")))), ("file", _peer.File("old"))));
        var directory = _peer.Directory(("inner", _peer.File("newer")));
        var file = _peer.File(CreateBytes(300));
        _peer.Blocks.Remove(directory.Cid);
        _peer.Blocks.Remove(FileNode.Parse(file.Cid, _peer.Blocks[file.Cid])!.Links[1].Cid);

        var pull = await PullAsync(_peer.Directory(("directory", directory), ("file", file), ("good", _peer.File("good"))), Forcing);

        Assert.Equal(["directory", "file"], pull.Problems.Select(static problem => problem.Path));
        Assert.Equal(["inner", "old", "good"], ((string[])["directory/inner", "file", "good"]).Select(Read));
    }

    [Fact]
    public async Task A_block_that_does_not_match_its_cid_ends_the_pull()
    {
        var file = _peer.File("right");
        _peer.Blocks[file.Cid] = _peer.Blocks[_peer.File("wrong").Cid];

        await Assert.ThrowsAsync<InvalidDataException>(() => PullAsync(_peer.Directory(("file", file))));

        Assert.False(File.Exists($"{Copy}/file"));
    }

    [Fact]
    public async Task A_few_blocks_with_countless_paths_are_rejected()
    {
        var root = Enumerable.Range(0, 60).Aggregate(_peer.Directory(), (inner, _) => _peer.Directory(("a", inner), ("b", inner)));

        await Assert.ThrowsAsync<InvalidDataException>(() => PullAsync(root));

        Assert.False(Directory.Exists(Copy));
    }

    [Fact]
    public async Task One_file_of_a_large_directory_is_saved_beside_the_others()
    {
        var names = Enumerable.Range(0, 1200).Select(static number => $"{number:D222}").ToList();
        var root = _peer.Directory(("wide", _peer.LargeDirectory(names.Select(name => (name, _peer.File(name[^4..]))))));
        Directory.CreateDirectory(Copy);
        File.WriteAllText($"{Copy}/mine", "mine");

        await PullAsync(root, Forcing, ["wide", names[77]]);
        Assert.Equal(["0077", "mine"], List().Select(Read));
        Assert.InRange(_peer.Sent.Count, 4, 7);

        Assert.Equal(1199, (await PullAsync(root, path: ["wide"])).Counts.New);
        await Assert.ThrowsAsync<CommandException>(() => PullAsync(root, Forcing, ["wide", "absent"]));
    }

    [Fact]
    public async Task A_diff_names_each_kind_of_difference_and_a_dry_run_changes_nothing()
    {
        string[] names = ["bytes", "gone", "mode", "same"];
        var root = _peer.Directory([.. names.Select(name => (name, _peer.File(name))), ("quiet", _peer.Directory())]);
        await PullAsync(root);
        File.WriteAllText($"{Copy}/bytes", "other");
        File.Delete($"{Copy}/gone");
        File.SetUnixFileMode($"{Copy}/mode", UnixFileMode.UserRead);
        Directory.CreateDirectory($"{Copy}/new/deep");
        Directory.SetLastWriteTimeUtc($"{Copy}/quiet", DateTime.UnixEpoch);
        File.WriteAllText($"{Copy}/ignored.log", "");
        var filter = new UploadFilter { Rules = [IgnoreRule.Parse("*.log")!] };

        var dry = await PullAsync(root, Forcing with { IsDryRun = true, Filter = filter });

        Assert.Equal((1, 2, 0, 0), (dry.Counts.New, dry.Counts.Changed, dry.Counts.Removed, FetchedBlocks));
        Assert.Equal(
            ["changed bytes\n", "removed gone\n", "touched mode\n", "added   new/\n", "touched quiet/\n"],
            await DiffAsync(root, new() { Filter = filter }));
        await PullAsync(root, Forcing with { Filter = filter });
        Assert.Equal(["added   ignored.log\n"], await DiffAsync(root));
    }

    [Fact]
    public void A_second_pull_into_a_directory_is_rejected()
    {
        using var first = CopyState.Open(StatePath);

        Assert.Contains("another pull", Assert.Throws<CommandException>(() => CopyState.Open(StatePath)).Message);
    }

    [Fact]
    public async Task A_fuzzed_state_is_the_saved_one_or_none()
    {
        await PullAsync(_peer.Directory(("a", _peer.File(CreateBytes(300))), ("b", _peer.Link("a")), ("c\udcff", _peer.Directory())));
        var saved = File.ReadAllBytes(StatePath);

        Fuzz(saved);
        FuzzRunner.Run(Fuzz, [saved], 2000, 151);

        void Fuzz(ReadOnlySpan<byte> data)
        {
            File.WriteAllBytes(StatePath, data);
            using var state = CopyState.Read(StatePath);
            Assert.Equal(data.SequenceEqual(saved) ? ["a", "b"] : [], state.ListRecords().Select(static file => file.Name).Order());
        }
    }

    [Fact]
    public async Task A_tree_of_many_batches_is_pulled_and_renamed_in_both_directions_without_its_content()
    {
        var directories = Enumerable.Range(0, 9).Select(outer => ($"{outer}", _peer.Directory(
            [.. Enumerable.Range(0, 1000).Select(inner => ($"{inner}", _peer.File($"{outer}/{inner}")))]))).ToArray();
        var tree = _peer.Directory(directories);
        Assert.Equal(9000, (await PullAsync(_peer.Directory(("m", tree)))).Counts.New);
        var inode = FileStamp.Read($"{Copy}/m/8/999").Stamp.Inode;

        foreach (var name in (string[])["z", "a"])
        {
            var pull = await PullAsync(_peer.Directory((name, tree)), Deleting);

            Assert.Equal((9000, 9000, 0, 1), (pull.Counts.New, pull.Counts.Removed, pull.Problems.Count, _peer.Sent.Count));
            Assert.Equal(inode, FileStamp.Read($"{Copy}/{name}/8/999").Stamp.Inode);
        }

        Assert.Empty(await DiffAsync(_peer.Directory(("a", tree))));
        Assert.Equal(["state", "state.journal"], Directory.GetFiles($"{_folder}/cache").Select(Path.GetFileName).Order());
    }

    [Fact]
    public async Task A_change_in_a_large_directory_requests_only_the_blocks_on_its_way()
    {
        var entries = Enumerable.Range(0, 1200).Select(number => ($"{number:D222}", _peer.File($"{number}"))).ToArray();
        await PullAsync(_peer.Directory(("wide", _peer.LargeDirectory(entries))));
        entries[77].Item2 = _peer.File("new");

        await PullAsync(_peer.Directory(("wide", _peer.LargeDirectory(entries))));

        Assert.Equal("new", Read($"wide/{77:D222}"));
        Assert.InRange(_peer.Sent.Count, 4, 7);
    }

    [Fact]
    public async Task A_block_that_was_lost_deep_in_the_same_version_is_requested_again()
    {
        var file = _peer.File("back");
        var root = _peer.Directory(("a", _peer.Directory(("b", _peer.Directory(("lost", file), ("sound", _peer.File("sound")))))));
        _peer.Blocks.Remove(file.Cid, out var block);
        Assert.Equal("a/b/lost", Assert.Single((await PullAsync(root)).Problems).Path);
        _peer.Blocks[file.Cid] = block!;

        Assert.Empty((await PullAsync(root)).Problems);

        Assert.Equal(("back", 5), (Read("a/b/lost"), _peer.Sent.Count));
        await PullAsync(root);
        Assert.Empty(_peer.Sent);
    }

    [Theory]
    [InlineData("cache")]
    [InlineData("file/cache")]
    public void Chunks_are_read_back_whether_or_not_their_file_can_be_written(string directory)
    {
        File.WriteAllText($"{_folder}/file", "");
        using var store = new ChunkStore(saved: null, $"{_folder}/{directory}");
        var random = new Random(151);
        var contents = Enumerable.Range(0, 100).Select(_ => random.GetItems<byte>([1, 2, 3], random.Next(60_000))).ToList();

        var chunks = contents.ConvertAll(content => store.Append(writer => writer.Write(content)));

        Assert.All(chunks.Zip(contents), pair => Assert.True(store.Read(pair.First).AsSpan().SequenceEqual(pair.Second)));
    }

    [MountFact]
    public void Chunks_that_fill_their_disk_leave_its_room_to_the_journal()
    {
        using var disk = SmallDisk.Mount(1_500_000);
        using var store = new ChunkStore(saved: null, disk.Folder);
        var random = new Random(151);
        var contents = Enumerable.Range(0, 100).Select(_ => random.GetItems<byte>([1, 2, 3], 40_000)).ToList();

        var chunks = contents.ConvertAll(content => store.Append(writer => writer.Write(content)));

        Assert.InRange(new DriveInfo(disk.Folder).AvailableFreeSpace, 1_000_000, long.MaxValue);
        Assert.All(chunks.Zip(contents), pair => Assert.True(store.Read(pair.First).AsSpan().SequenceEqual(pair.Second)));
    }

    private static byte[] CreateBytes(int length) =>
        [.. Enumerable.Range(0, length).SelectMany(static number => SHA256.HashData(BitConverter.GetBytes(number))).Take(length)];

    private string Read(string path) => File.ReadAllText($"{Copy}/{path}");

    private List<string> List(string directory = "") => [.. LocalFiles.List($"{Copy}/{directory}").SelectMany(entry =>
        (entry.Stamp.Kind == Commands.FileKind.Folder ? List($"{directory}{entry.Name}/") : []).Prepend(directory + entry.Name))];

    private async Task<DirectoryCopy> PullAsync(FolderEntry root, CopyOptions? options = null, string[]? path = null)
    {
        _peer.Sent.Clear();
        using var state = CopyState.Open(StatePath);
        var source = new NodeSource(_peer.ReadAsync, root.Cid, new SkippingTimeProvider());
        var copy = new DirectoryCopy(source, path ?? [], Copy, state, options ?? new());
        await copy.PullAsync(TestContext.Current.CancellationToken);
        Assert.Null(state.Error);
        return copy;
    }

    private async Task<List<string>> DiffAsync(FolderEntry root, CopyOptions? options = null)
    {
        using var state = CopyState.Read(StatePath);
        var source = new NodeSource(_peer.ReadAsync, root.Cid, TimeProvider.System);
        var copy = new DirectoryCopy(source, [], Copy, state, (options ?? new()) with { ReadsAll = true });
        var differences = await copy.DiffAsync(TestContext.Current.CancellationToken);
        Assert.Empty(copy.Problems);
        return differences.ConvertAll(FolderOutput.Format);
    }
}
