using Ipld;

namespace Cluster.Backup.Tests;

public sealed class RestoreTests : IDisposable
{
    private readonly TestLocation _location = new();
    private readonly FakeCluster _cluster = new FakeCluster().AddEverything();
    private readonly FakeCluster _target = new();

    public void Dispose() => _location.Dispose();

    [Fact]
    public async Task A_repeated_restore_sends_only_the_pins_that_are_missing()
    {
        await _location.CreateAsync(_cluster);
        _target.Refuses = pin => pin.Options.Name switch { "raw" => ItemOutcome.Failed, "json" => ItemOutcome.Skipped, _ => null };
        var first = await _location.RestoreAsync(_target);
        Assert.Equal((8, 1, 1), (first.Restored, first.Failed, first.Skipped));

        _target.Refuses = _ => null;
        _target.Received.Clear();
        var second = await _location.RestoreAsync(_target);
        Assert.Equal((2, 8, 2), (second.Restored, second.Present, _target.Received.Count));
    }

    [Fact]
    public async Task Nothing_is_written_if_the_last_pin_needs_more_peers()
    {
        await _location.CreateAsync(_cluster);
        _target.Refuses = pin => pin.Options.Name == "sharded" ? ItemOutcome.TooFewPeers : null;

        Assert.Contains("--rmin", (await Assert.ThrowsAsync<BackupException>(() => _location.RestoreAsync(_target))).Message);
        Assert.Empty(_target.Entries);
        Assert.Empty(_target.Blocks);
    }

    [Fact]
    public async Task A_named_pin_comes_with_its_claims_and_nothing_else()
    {
        await _location.CreateAsync(_cluster);
        await _location.RestoreAsync(_target, [_cluster.Entries[1].Cid.ToV1()]);

        Assert.Equal(["file", "claim"], _target.Entries.Select(pin => pin.Options.Name));
        Assert.Equal(7, _target.Blocks.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_named_sharded_file_comes_with_its_parts(bool hasPages)
    {
        var alone = new FakeCluster();
        alone.PinSharded("named", hasPages);
        var root = _cluster.PinSharded("named", hasPages);
        await _location.CreateAsync(_cluster);

        await _location.RestoreAsync(_target, [root]);

        alone.AssertEquals(_target);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_named_pin_fails_if_a_copy_stays_damaged(bool isPresent)
    {
        await _location.CreateAsync(_cluster);
        var file = _cluster.Entries[1].Cid;
        var target = isPresent ? _cluster : _target;
        target.Checks = (pin, isRestored) => pin == file && isRestored != isPresent ? new(Damage: "one: bad block") : new();

        var summary = await _location.RestoreAsync(target, [file.ToV1()]);

        Assert.Equal((0, 0, 1), (summary.Restored, summary.Present, summary.Failed));
        Assert.Equal("a copy is still damaged on one: bad block", Assert.Single(_location.Problems).Reason);
    }

    [Fact]
    public async Task Only_named_pins_are_scrubbed_and_an_unchecked_copy_is_reported()
    {
        await _location.CreateAsync(_cluster);
        _target.Checks = (_, _) => new(Doubt: "one: it is down");

        await _location.RestoreAsync(_target);
        Assert.Empty(_location.Warnings);

        await _location.RestoreAsync(_target, [_cluster.Entries[1].Cid]);
        Assert.Contains("was not checked (one: it is down)", Assert.Single(_location.Warnings));
    }

    [Fact]
    public async Task An_unknown_CID_or_ID_is_refused()
    {
        await _location.CreateAsync(_cluster);
        await Assert.ThrowsAsync<BackupException>(() => _location.RestoreAsync(_target, [_cluster.Entries[1].Cid, _cluster.AddLeaf("no")]));
        await Assert.ThrowsAsync<BackupException>(() => _location.RestoreAsync(_target, id: "../other"));
        Assert.Empty(_target.Entries);
    }

    [Fact]
    public async Task A_damaged_leaf_fails_only_the_pins_that_have_it()
    {
        await _location.CreateAsync(_cluster);
        _location.Damage(_cluster.AddLeaf("other 1"));

        var summary = await _location.RestoreAsync(_target);

        Assert.Equal((9, 1), (summary.Restored, summary.Failed));
        Assert.Contains("is damaged", Assert.Single(_location.Problems).Reason);
        Assert.Equal(_cluster.Blocks.Count - 1, _target.Blocks.Count);
    }

    [Fact]
    public async Task The_lost_files_of_a_directory_are_named_and_the_others_are_sent()
    {
        var inner = _cluster.AddDirectory(("big", _cluster.AddFile("big", 3)), ("good", _cluster.AddLeaf("good")));
        var absent = CidPrefix.V1.Sum(Multicodec.Raw, "absent"u8);
        _cluster.Pin(_cluster.AddDirectory(("absent", absent), ("inner", inner), ("last", _cluster.AddLeaf("last"))));
        await _location.CreateAsync(_cluster);
        _location.Damage(_cluster.AddLeaf("big 1"));

        Assert.Equal(1, (await _location.RestoreAsync(_target)).Failed);

        Assert.Equal(["/absent", "/inner/big"], _location.LostFiles);
        Assert.Equal(_cluster.Blocks.Count - 1, _target.Blocks.Count);
    }

    [Fact]
    public async Task A_sharded_file_fails_together_with_its_damaged_shard()
    {
        await _location.CreateAsync(_cluster);
        _location.Damage(_cluster.AddLeaf("sharded 0"));

        Assert.Equal(2, (await _location.RestoreAsync(_target)).Failed);
        Assert.Equal(_cluster.Entries[^1].Cid, _location.Problems[^1].Cid);
    }

    [Fact]
    public async Task A_dry_run_counts_the_pins_and_neither_writes_nor_scrubs()
    {
        var created = await _location.CreateAsync(_cluster);
        var backup = (await Catalog.ReadAsync(_location.Store, default)).Find(null);
        _target.Checks = (_, _) => throw new InvalidOperationException("scrubbed");
        var request = new RestoreRequest { IsDryRun = true };

        var all = await BackupRestorer.RunAsync(_location.Context, backup, _target, request, default);
        request = request with { Named = [_cluster.Entries[1].Cid] };
        var one = await BackupRestorer.RunAsync(_location.Context, backup, _target, request, default);

        Assert.Equal((10, created.Manifest.Bytes, 1), (all.Restored, all.Bytes, one.Restored));
        Assert.Equal((0, 0), (_target.Entries.Count, _target.Blocks.Count));
    }

    [Fact]
    public async Task Adjacent_blocks_are_read_as_one_range()
    {
        _location.Context = _location.Context with { PackSize = 1 << 20 };
        _cluster.Pin(_cluster.AddFile("long", 2000));
        _cluster.Entries.RemoveRange(0, _cluster.Entries.Count - 1);
        await _location.CreateAsync(_cluster);
        var view = _location.Store.CreateView();

        await _location.RestoreAsync(_target, store: view);

        Assert.Equal(2001, _target.Blocks.Count);
        Assert.InRange(view.Log.Count(operation => operation.StartsWith("read packs/")), 2, 6);
    }
}
