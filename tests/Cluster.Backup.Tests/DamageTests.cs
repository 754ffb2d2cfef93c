using System.Text;

namespace Cluster.Backup.Tests;

public sealed class DamageTests : IDisposable
{
    private readonly TestLocation _location = new();
    private readonly FakeCluster _cluster = new FakeCluster().AddEverything();

    private MemoryStore Store => _location.Store;

    public void Dispose() => _location.Dispose();

    [Fact]
    public async Task Lost_and_damaged_index_files_lose_no_content()
    {
        await _location.CreateAsync(_cluster);
        var names = Store.GetNames("index/");
        Store[names[0]] = "damaged"u8.ToArray();
        Array.ForEach(names[1..], Store.Remove);

        await _location.AssertRestoresAsync(_cluster);
        var verified = await _location.VerifyAsync(readsData: false);
        Assert.Equal((1, 0), (verified.DamagedFiles, verified.Backups[0].Failed));
        Assert.Equal(0, (await _location.CreateAsync(_cluster)).AddedBlocks);
        Assert.True((await _location.RepairAsync()).IsSound);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_repair_keeps_the_good_blocks_and_the_next_run_fetches_the_bad_one(bool damagesLength)
    {
        await _location.CreateAsync(_cluster);
        var leaf = _cluster.AddLeaf("file 1");
        var pack = _location.Damage(leaf, damagesLength);

        var verified = await _location.VerifyAsync();
        Assert.Equal((1, 2), (verified.DamagedFiles, verified.Backups[0].Failed));
        var repaired = await _location.RepairAsync();
        Assert.Equal((1, 0, 2), (repaired.RepairedFiles, repaired.DamagedFiles, repaired.Backups[0].Failed));
        Assert.DoesNotContain(pack, Store.GetNames());

        _cluster.Requests.Clear();
        await _location.CreateAsync(_cluster);
        Assert.Equal(leaf, Assert.Single(_cluster.Requests).Cid);
        Assert.True((await _location.VerifyAsync()).IsSound);
    }

    [Theory]
    [InlineData("deleted")]
    [InlineData("cut off")]
    [InlineData("emptied")]
    [InlineData("extended")]
    [InlineData("changed")]
    public async Task Damage_to_any_pack_is_found_and_can_be_healed(string damage)
    {
        await _location.CreateAsync(_cluster);
        foreach (var name in Store.GetNames("packs/"))
        {
            using var copy = new TestLocation(_location);
            var bytes = Store[name];
            copy.Store[name] = damage switch
            {
                "cut off" => bytes[..^1],
                "extended" => [.. bytes, 1],
                "changed" => [.. bytes[..^1], (byte)~bytes[^1]],
                _ => [],
            };
            if (damage == "deleted")
                copy.Store.Remove(name);
            Assert.False((await copy.VerifyAsync(readsData: damage == "changed")).IsSound);

            // The order does not matter, except that only a repair finds a changed leaf.
            await copy.CreateAsync(_cluster);
            await copy.RepairAsync();
            await copy.CreateAsync(_cluster);
            Assert.True((await copy.VerifyAsync()).IsSound);
            await copy.PruneAsync();
            await copy.AssertRestoresAsync(_cluster);
        }
    }

    [Fact]
    public async Task A_damaged_node_is_fetched_again_and_its_good_copy_survives_a_prune()
    {
        // The node has to share its pack, or else its new pack would have the name of the damaged one and replace it.
        _location.Context = _location.Context with { PackSize = 10_000 };
        await _location.CreateAsync(_cluster);
        var pack = _location.Damage(_cluster.Entries[1].Cid);
        Assert.Equal(1, (await _location.CreateAsync(_cluster)).AddedBlocks);

        // A copy of the location can make the damaged pack look like the newer one.
        Store[pack] = Store[pack];
        await _location.CreateAsync(_cluster);
        await _location.PruneAsync();
        await _location.AssertRestoresAsync(_cluster);
    }

    [Theory]
    [InlineData(ProblemKind.Failed, 1, 0, 0)]
    [InlineData(ProblemKind.Pending, 0, 1, 0)]
    [InlineData(ProblemKind.Removed, 0, 0, 1)]
    public async Task An_unsaved_pin_verifies_only_after_a_later_run_has_saved_it(ProblemKind kind, long failed, long pending, long removed)
    {
        using var location = new TestLocation();
        var cluster = new FakeCluster { Fails = _ => kind };
        cluster.Pin(cluster.AddLeaf("late"));
        await location.CreateAsync(cluster);

        var before = Assert.Single((await location.VerifyAsync()).Backups);
        Assert.Equal((0, failed, pending, removed), (before.Saved, before.Failed, before.Pending, before.Removed));

        cluster.Fails = _ => null;
        await location.CreateAsync(cluster);
        Assert.Equal([1, 1], (await location.VerifyAsync()).Backups.Select(backup => backup.Saved));
    }

    [Fact]
    public async Task A_damaged_list_is_reported_and_written_again()
    {
        await _location.CreateAsync(_cluster);
        var list = Assert.Single(Store.GetNames("lists/"));
        Store[list] = [.. Store[list].Select(value => (byte)~value)];

        Assert.Equal(10, (await _location.VerifyAsync()).Backups[0].Failed);
        Assert.Contains(list, (await Assert.ThrowsAsync<BackupException>(() => _location.RestoreAsync(new()))).Message);
        await _location.CreateAsync(_cluster);
        Assert.True((await _location.VerifyAsync()).IsSound);
    }

    [Theory]
    [InlineData("\"pins\":10", "\"pins\":11", "does not match its name")]
    [InlineData("}", "", "is damaged")]
    [InlineData("\"version\":1", "\"version\":2", "Use a newer")]
    public async Task An_unreadable_manifest_stops_every_writer_but_not_the_other_backups(string text, string replacement, string message)
    {
        var good = await _location.CreateAsync(_cluster);
        var name = FileNames.Manifest((await _location.CreateAsync(_cluster)).Id);
        Store[name] = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(Store[name]).Replace(text, replacement));

        await AssertRefusedAsync(message);
        Assert.Equal(1, (await _location.VerifyAsync()).DamagedFiles);
        await _location.AssertRestoresAsync(_cluster, good.Id);
    }

    [Theory]
    [InlineData("holiday/photo.jpg")]
    [InlineData("backups/database.json")]
    [InlineData("tmp/notes")]
    [InlineData("config")]
    public async Task A_foreign_location_is_refused_and_not_changed(string name)
    {
        Store[name] = [1];
        await AssertRefusedAsync($"other files, such as {name}");
        await Assert.ThrowsAsync<BackupException>(() => _location.VerifyAsync());
    }

    [Theory]
    [InlineData("@eaDir/file/SYNOINDEX")]
    [InlineData("packs/.bzEmpty")]
    [InlineData("#recycle/old.txt")]
    [InlineData(".Trash-1000/files/a")]
    [InlineData("packs_$folder$")]
    public async Task Files_of_a_NAS_or_a_provider_do_not_make_a_location_foreign(string name)
    {
        Store[name] = [1];
        await _location.CreateAsync(_cluster);
        await _location.AssertRestoresAsync(_cluster);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_archived_pack_fails_a_check_and_is_never_taken_for_damaged(bool readsData)
    {
        await _location.CreateAsync(_cluster);
        Store.Archived.Add(_location.FindPack(_cluster.AddLeaf("file 1")));

        var verified = await _location.VerifyAsync(readsData);
        Assert.Equal((false, 1, 0), (verified.IsSound, verified.ArchivedFiles, verified.DamagedFiles));
        Assert.Equal(0, (await _location.RepairAsync()).RepairedFiles);
        Assert.Equal(0, (await _location.CreateAsync(_cluster)).AddedBlocks);
        Assert.Contains("archived", Assert.Single(_location.Warnings));
        Assert.InRange((await _location.RestoreAsync(new())).Failed, 1, 9);
        await _location.PruneAsync();

        Store.Archived.Clear();
        await _location.AssertRestoresAsync(_cluster);
    }

    [Fact]
    public async Task A_damaged_leaf_is_found_in_exactly_one_subset()
    {
        await _location.CreateAsync(_cluster);
        _location.Damage(_cluster.AddLeaf("file 1"));
        var results = new List<VerifyResult>();
        for (var part = 1; part <= 3; part++)
            results.Add(await BackupVerifier.VerifyAsync(_location.Context, null, PackSubset.Parse($"{part}/3", new(1)), default));
        Assert.Single(results, result => !result.IsSound);
    }

    [Theory]
    [InlineData("0.1%", 1, 30)]
    [InlineData("50%", 30, 75)]
    [InlineData("100%", 100, 100)]
    public async Task A_share_of_the_packs_differs_in_each_run(string share, int min, int max)
    {
        await _location.CreateAsync(_cluster);
        _location.Damage(_cluster.AddLeaf("file 1"));
        var (subset, found) = (PackSubset.Parse(share, new(1)), 0);
        for (var run = 0; run < 100; run++)
            found += (await BackupVerifier.VerifyAsync(_location.Context, null, subset, default)).IsSound ? 0 : 1;
        Assert.InRange(found, min, max);
    }

    [Fact]
    public async Task Files_of_others_beside_a_backup_are_left_alone()
    {
        string[] names = ["lost+found/1", "README", "packs/notes", "index/notes", "lists/notes", "locks/notes", "backups/notes.json"];
        Store[names[0]] = [1];
        await _location.CreateAsync(_cluster);
        Array.ForEach(names, name => Store[name] = [1]);
        await _location.CreateAsync(_cluster);
        await _location.PruneAsync();

        Assert.True((await _location.RepairAsync()).IsSound);
        Assert.Empty(names.Except(Store.GetNames()));
    }

    private async Task AssertRefusedAsync(string message)
    {
        var view = Store.CreateView();
        Func<Task>[] commands =
        [
            () => _location.CreateAsync(_cluster, view),
            () => _location.PruneAsync(store: view),
            () => _location.RepairAsync(view),
            () => _location.RestoreAsync(new(), store: view),
        ];
        foreach (var command in commands)
            Assert.Contains(message, (await Assert.ThrowsAsync<BackupException>(command)).Message);
        Assert.DoesNotContain(view.Log, operation => operation.StartsWith("write") || operation.StartsWith("delete"));
    }
}
