using static Cluster.Backup.Tests.PruneTests;

namespace Cluster.Backup.Tests;

/// <summary>Pruning a bucket that refuses every write, also that of an empty lock.</summary>
public sealed class QuotaTests : IDisposable
{
    private readonly TestLocation _location = new();
    private readonly FakeCluster _old = CreateCluster([.. Enumerable.Range(0, 10)]);

    private MemoryStore Store => _location.Store;

    public void Dispose() => _location.Dispose();

    [Theory]
    [InlineData(2500, false)]
    [InlineData(1_000_000, true)]
    public async Task Garbage_is_deleted_and_the_work_is_finished_once_the_lock_fits(int excess, bool lacksRoom)
    {
        await FillAsync(excess);

        var result = await _location.PruneAsync();

        Assert.Equal((1, lacksRoom, true), (result.Removed.Count, result.LacksRoom, result.DeletedPacks >= 4));
        Assert.Empty(Store.GetNames("locks/"));
        await _location.AssertRestoresAsync(CreateCluster(8, 9));
    }

    [Fact]
    public async Task The_lock_of_another_writer_still_holds()
    {
        await FillAsync(1);
        Store[FileNames.NewLock()] = [];
        var names = Store.GetNames();

        Assert.Contains("is locked", (await Assert.ThrowsAsync<BackupException>(() => _location.PruneAsync())).Message);
        Assert.Equal(names, Store.GetNames());
    }

    [Theory]
    [InlineData("read lists/", false)]
    [InlineData("write locks/", false)]
    [InlineData("delete lists/", false)]
    [InlineData("delete packs/", false)]
    [InlineData("delete packs/", true)]
    public async Task A_backup_that_comes_between_stops_the_prune_and_stays_whole(string moment, bool isEncrypted)
    {
        var key = AgeKey.Generate();
        IBackupStore Open(MemoryStore store) => isEncrypted ? new EncryptedStore(store, key) : store;
        _location.Context = _location.Context with { Store = Open(Store) };
        await FillAsync(1_000_000);
        var hasTriedLock = false;
        Store.Before = async (_, operation) =>
        {
            hasTriedLock |= operation.StartsWith("delete locks/");
            if (!hasTriedLock || !operation.StartsWith(moment) || Store.Capacity == long.MaxValue)
                return;
            Store.Capacity = long.MaxValue;
            await _location.CreateAsync(_old, Open(Store.CreateView()));
        };

        Assert.Contains("has changed", (await Assert.ThrowsAsync<BackupException>(() => _location.PruneAsync())).Message);

        Assert.True((await _location.VerifyAsync()).IsSound);
        await _location.AssertRestoresAsync(_old);
    }

    [Fact]
    public async Task A_file_that_cannot_be_put_back_is_reported()
    {
        await FillAsync(1_000_000);
        Store.After = (_, operation) => operation.StartsWith("delete packs/") ? throw new IOException("no response") : Task.CompletedTask;

        await Assert.ThrowsAsync<IOException>(() => _location.PruneAsync());

        Assert.Contains("backup verify", Assert.Single(_location.Warnings));
    }

    [Fact]
    public async Task A_backup_whose_list_was_deleted_meanwhile_fails()
    {
        _old.Fails = _ =>
        {
            Array.ForEach(Store.GetNames("lists/"), Store.Remove);
            return null;
        };

        Assert.Contains("was deleted", (await Assert.ThrowsAsync<BackupException>(() => _location.CreateAsync(_old))).Message);
        Assert.Empty(Store.GetNames("backups/"));
    }

    private async Task FillAsync(int excess)
    {
        await _location.CreateAsync(_old);
        await _location.CreateAsync(CreateCluster(8, 9));
        Store.Capacity = Store.Size - excess;
    }
}
