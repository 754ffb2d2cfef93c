namespace Cluster.Backup.Tests;

public sealed class PruneTests : IDisposable
{
    private readonly TestLocation _location = new();

    public void Dispose() => _location.Dispose();

    /// <summary>Returns a cluster with a file for each number. Two files fill a pack, so removing one leaves half of it garbage.</summary>
    internal static FakeCluster CreateCluster(params int[] files)
    {
        var cluster = new FakeCluster();
        Array.ForEach(files, file => cluster.Pin(cluster.AddFile($"file {file}", 2)));
        return cluster;
    }

    [Fact]
    public async Task Only_what_the_kept_backups_need_stays()
    {
        var first = await _location.CreateAsync(CreateCluster(0, 1, 2, 3, 4, 5));
        var second = await _location.CreateAsync(CreateCluster(0, 2));
        await _location.CreateAsync(CreateCluster(0, 6));

        var result = await _location.PruneAsync(keep: 2);

        Assert.Equal([first.Id], result.Removed);
        var blocks = _location.Store.GetNames("packs/").SelectMany(name => PackFormat.Scan(_location.Store[name], 0));
        Assert.Equal(CreateCluster(0, 2, 6).Blocks.Count, blocks.Count());
        Assert.Equal(2, _location.Store.GetNames("lists/").Length);
        await _location.AssertRestoresAsync(CreateCluster(0, 2), second.Id);
        await _location.AssertRestoresAsync(CreateCluster(0, 6));

        // Every pack is in the new index, so a reader has none to scan.
        var indexed = _location.Store.GetNames("index/").SelectMany(name => IndexFile.Parse(_location.Store[name])!.Packs);
        Assert.Equal(_location.Store.GetNames("packs/"), indexed.Select(pack => pack.Name).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_direct_pin_keeps_its_root_and_a_failed_pin_its_progress()
    {
        var cluster = CreateCluster(0, 1);
        await _location.CreateAsync(cluster);
        cluster.Entries[0] = cluster.Entries[0] with { MaxDepth = 0 };
        var late = cluster.AddLeaf("late");
        cluster.Entries.RemoveAt(1);
        cluster.Pin(cluster.AddNode(late, cluster.AddFile("file 1", 2)));
        cluster.Fails = request => request.Cid == late ? ProblemKind.Failed : null;
        await _location.CreateAsync(cluster);

        Assert.Single((await _location.PruneAsync()).Removed);

        cluster.Fails = _ => null;
        Assert.Equal(1, (await _location.CreateAsync(cluster)).AddedBlocks);
    }

    [Fact]
    public async Task A_much_smaller_newest_backup_needs_force()
    {
        await _location.CreateAsync(CreateCluster(0, 1, 2));
        await _location.CreateAsync(CreateCluster(0));

        Assert.Contains("--force", (await Assert.ThrowsAsync<BackupException>(() => _location.PruneAsync(force: false))).Message);
        Assert.Empty((await _location.PruneAsync(keep: 2, force: false)).Removed);
        Assert.Single((await _location.PruneAsync(force: true)).Removed);
    }

    [Fact]
    public async Task Nothing_is_removed_while_a_kept_node_is_unreadable()
    {
        await _location.CreateAsync(CreateCluster(0, 1));
        await _location.CreateAsync(CreateCluster(0));
        _location.Damage(CreateCluster(0).Entries[0].Cid);
        var before = _location.Store.GetNames();

        Assert.Equal(1, (await _location.PruneAsync()).Failed);
        Assert.Equal(before, _location.Store.GetNames());
    }

    [Fact]
    public async Task The_packs_of_an_interrupted_run_are_spared()
    {
        await _location.CreateAsync(CreateCluster(0));
        _location.Store.Remove(FileNames.Manifest((await _location.CreateAsync(CreateCluster(0, 1, 2))).Id));

        await _location.PruneAsync();

        Assert.Equal(0, (await _location.CreateAsync(CreateCluster(0, 1, 2))).AddedBlocks);
    }

    [Theory]
    [InlineData(new[] { 8, 9 })]
    [InlineData(new[] { 0, 2, 4, 6, 8 })]
    public async Task A_location_that_is_full_to_the_last_byte_is_pruned(int[] staying)
    {
        await _location.CreateAsync(CreateCluster([.. Enumerable.Range(0, 10)]));
        await _location.CreateAsync(CreateCluster(staying));
        _location.Store.Capacity = _location.Store.Size;

        Assert.False((await _location.PruneAsync()).LacksRoom);

        var blocks = _location.Store.GetNames("packs/").SelectMany(name => PackFormat.Scan(_location.Store[name], 0));
        Assert.Equal(CreateCluster(staying).Blocks.Count, blocks.Count());
        await _location.AssertRestoresAsync(CreateCluster(staying));
    }

    [Fact]
    public async Task A_dry_run_changes_nothing_and_foretells_the_result()
    {
        await _location.CreateAsync(CreateCluster(0, 1, 2, 3));
        await _location.CreateAsync(CreateCluster(0, 1));
        _location.Store.Log.Clear();

        var planned = await BackupPruner.PlanAsync(_location.Context, new() { Last = 1 }, default);

        Assert.All(_location.Store.Log, operation => Assert.Matches("^(list|read) ", operation));
        Assert.Equivalent(planned, await _location.PruneAsync(), strict: true);
    }
}
