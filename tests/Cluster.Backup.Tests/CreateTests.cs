using Ipld;

namespace Cluster.Backup.Tests;

public sealed class CreateTests : IDisposable
{
    private readonly TestLocation _location = new();
    private readonly FakeCluster _cluster = new();

    public void Dispose() => _location.Dispose();

    [Fact]
    public async Task Every_kind_of_entry_comes_back_with_its_bytes()
    {
        var created = await _location.CreateAsync(_cluster.AddEverything());

        Assert.Equal((10, 2, 0), (created.Manifest.Pins, created.Manifest.Records, created.Manifest.Failed));
        Assert.Equal(_cluster.Blocks.Count, created.AddedBlocks);
        Assert.Equal(created.AddedBytes, created.Manifest.Bytes);
        Assert.True((await _location.VerifyAsync()).IsSound);
        await _location.AssertRestoresAsync(_cluster);
        Assert.Empty(_location.Store.GetNames("locks/"));
    }

    [Fact]
    public async Task A_second_run_reads_and_writes_only_what_is_new()
    {
        await _location.CreateAsync(_cluster.AddEverything());
        _cluster.Requests.Clear();
        var view = _location.Store.CreateView();
        await _location.CreateAsync(_cluster, view);
        Assert.Empty(_cluster.Requests);
        Assert.Single(view.Log, operation => operation.StartsWith("write") && !operation.StartsWith("write locks/"));

        var longer = _cluster.Pin(_cluster.AddFile("file", 7));
        await _location.CreateAsync(_cluster);
        Assert.Equal([longer, _cluster.AddLeaf("file 6")], _cluster.Requests.Select(request => request.Cid));
    }

    [Fact]
    public async Task Both_versions_of_a_CID_share_their_blocks()
    {
        _cluster.Pin(_cluster.Pin(_cluster.AddFile("file", 2)).ToV1());
        Assert.Equal(3, (await _location.CreateAsync(_cluster)).AddedBlocks);
        await _location.AssertRestoresAsync(_cluster);
    }

    [Fact]
    public async Task A_graph_with_a_trillion_paths_is_walked_once()
    {
        var node = _cluster.AddLeaf("leaf");
        for (var level = 0; level < 40; level++)
            node = _cluster.AddNode(node, node);
        _cluster.Pin(node);

        await _location.CreateAsync(_cluster);

        Assert.Equal(41, _cluster.Requests.Count);
        await _location.AssertRestoresAsync(_cluster);
    }

    [Fact]
    public async Task More_pins_and_links_than_fit_in_one_call_are_divided()
    {
        _location.Context = _location.Context with { PackSize = 100_000, IndexRows = 100 };
        _cluster.Pin(_cluster.AddFile("wide", 1100));
        for (var i = 0; i < 1100; i++)
            _cluster.Pin(_cluster.AddLeaf($"small {i}"));

        await _location.CreateAsync(_cluster);

        Assert.Equal(_cluster.Blocks.Count, _cluster.Requests.Count);
        await _location.AssertRestoresAsync(_cluster);
    }

    [Fact]
    public async Task Unreadable_pins_are_named_by_their_kind_and_the_others_are_saved()
    {
        var lostLeaf = _cluster.AddLeaf("lost 1");
        var lost = _cluster.Pin(_cluster.AddFile("lost", 3));
        var pending = _cluster.Pin(_cluster.AddLeaf("mistyped"));
        var good = _cluster.Pin(_cluster.AddFile("good", 2));
        var removed = _cluster.Pin(_cluster.AddFile("removed", 1));
        _cluster.Fails = request => request.Cid == lostLeaf ? ProblemKind.Failed
            : request.Pin == pending ? ProblemKind.Pending : request.Pin == removed ? ProblemKind.Removed : null;

        var manifest = (await _location.CreateAsync(_cluster)).Manifest;

        Assert.Equal((1, 1, 1), (manifest.Failed, manifest.Pending, manifest.Removed));
        var listed = await ListReader.ReadAsync(_location.Store, manifest, default).Select(pin => pin.Problem).ToArrayAsync();
        Assert.Equal([ProblemKind.Failed, ProblemKind.Pending, null, ProblemKind.Removed], listed.Select(problem => problem?.Kind));
        Assert.Equal(listed.OfType<PinProblem>(), _location.Problems);
        Assert.Equal(1, (await _location.VerifyAsync()).Backups[0].Failed);

        var target = new FakeCluster();
        var restored = await _location.RestoreAsync(target);
        Assert.Equal((1, 1, 1, 1), (restored.Restored, restored.Failed, restored.Pending, restored.Skipped));
        Assert.Equal([lost, pending, good], target.Entries.Select(pin => pin.Cid));
        Assert.Equal(3, target.Received[lost].Count);
    }

    [Fact]
    public async Task A_pin_whose_holders_are_gone_does_not_fail_if_the_backup_has_it()
    {
        await _location.CreateAsync(_cluster.AddEverything());
        _cluster.Fails = _ => ProblemKind.Failed;
        Assert.Equal(0, (await _location.CreateAsync(_cluster)).Manifest.Failed);
    }

    [Fact]
    public async Task A_shared_block_is_read_from_the_holders_of_any_of_its_pins()
    {
        var shared = _cluster.AddFile("shared", 2);
        var first = _cluster.Pin(_cluster.AddNode(shared));
        _cluster.Pin(_cluster.AddList(shared));
        _cluster.Fails = request => request.Pin == first && request.Cid != first ? ProblemKind.Failed : null;

        Assert.Equal(0, (await _location.CreateAsync(_cluster)).Manifest.Failed);
        await _location.AssertRestoresAsync(_cluster);
    }

    [Fact]
    public async Task Wrong_bytes_and_undecodable_nodes_fail_their_pins()
    {
        var wrong = _cluster.Pin(_cluster.AddLeaf("right"));
        _cluster.Blocks[wrong.Multihash] = "wrong"u8.ToArray();
        var invalid = _cluster.Pin(_cluster.Add(Multicodec.DagCbor, [0xff]));
        _cluster.Pin(_cluster.Add(Multicodec.DagPb, [0xff, 0xff]), depth: 0);

        await _location.CreateAsync(_cluster);

        Assert.Equal([(wrong, ProblemKind.Failed), (invalid, ProblemKind.Failed)], _location.Problems.Select(pin => (pin.Cid, pin.Kind)));
        Assert.Equal(0, (await _location.CreateAsync(_cluster)).AddedBlocks);
    }

    [Fact]
    public async Task A_sharded_file_fails_if_one_of_its_shards_is_not_even_pinned()
    {
        var root = _cluster.PinSharded("file");
        _cluster.Blocks.Remove(_cluster.Entries[0].Cid.Multihash);
        _cluster.Entries.RemoveAt(0);

        await _location.CreateAsync(_cluster);

        Assert.Equal(root, Assert.Single(_location.Problems).Cid);
    }

    [Fact]
    public async Task A_pin_that_the_export_repeats_counts_once_and_keeps_all_its_records()
    {
        var cid = _cluster.Pin(_cluster.AddLeaf("popular"));
        _cluster.AddRecord("first");
        _cluster.Pin(cid);
        _cluster.AddRecord("second");
        var target = new FakeCluster();

        Assert.Equal(1, (await _location.CreateAsync(_cluster)).Manifest.Pins);
        Assert.Equal(1, (await _location.RestoreAsync(target)).Restored);
        Assert.Equal(["", "first", "second"], target.Entries.Select(pin => pin.Options.Name));
    }

    [Fact]
    public async Task An_interrupted_run_continues_with_the_packs_that_it_has_stored()
    {
        _location.Context = _location.Context with { IndexRows = 1000 };
        _cluster.Pin(_cluster.AddFile("file", 40));
        _cluster.Fails = _ => _cluster.Requests.Count > 30 ? throw new OperationCanceledException() : null;
        await Assert.ThrowsAsync<OperationCanceledException>(() => _location.CreateAsync(_cluster));
        Assert.Empty(_location.Store.GetNames("backups/").Concat(_location.Store.GetNames("index/")));
        var stored = _location.Store.GetNames("packs/").Sum(name => PackFormat.Scan(_location.Store[name], 0).Count());
        Assert.InRange(stored, 20, 30);

        _cluster.Fails = _ => null;
        Assert.Equal(41 - stored, (await _location.CreateAsync(_cluster)).AddedBlocks);
        await _location.AssertRestoresAsync(_cluster);
    }

    [Fact]
    public async Task A_pack_that_vanishes_during_the_run_prevents_the_manifest()
    {
        var first = _cluster.Pin(_cluster.AddLeaf("first"));
        await _location.CreateAsync(_cluster);
        _cluster.Pin(_cluster.AddLeaf("second"));
        _cluster.Fails = _ =>
        {
            _location.Store.Remove(_location.FindPack(first));
            return null;
        };

        Assert.Contains("was deleted", (await Assert.ThrowsAsync<BackupException>(() => _location.CreateAsync(_cluster))).Message);
        Assert.Single(_location.Store.GetNames("backups/"));
    }

    [Fact]
    public async Task A_remote_location_is_not_asked_again_for_its_index_and_nodes()
    {
        using var remote = new TestLocation(isRemote: true);
        await remote.CreateAsync(_cluster.AddEverything());
        await remote.CreateAsync(_cluster);
        var view = remote.Store.CreateView();
        await remote.CreateAsync(_cluster, view);
        Assert.DoesNotContain(view.Log, operation => operation.StartsWith("read packs/") || operation.StartsWith("read index/"));

        foreach (var path in Directory.GetFiles(remote.Context.CacheDirectory, "*", SearchOption.AllDirectories))
            await File.WriteAllTextAsync(path, "damaged");
        Assert.Equal(0, (await remote.CreateAsync(_cluster)).AddedBlocks);
        Assert.Empty(remote.Warnings);
    }

    [Fact]
    public async Task Backups_keep_their_order_when_the_clock_goes_back()
    {
        await _location.CreateAsync(_cluster);
        _location.Context = _location.Context with { Clock = new FakeTimeProvider() };
        _cluster.Pin(_cluster.AddLeaf("later"));
        var later = await _location.CreateAsync(_cluster);
        Assert.Equal(later.Id, (await Catalog.ReadAsync(_location.Store, default)).Find(null).Id);
    }
}
