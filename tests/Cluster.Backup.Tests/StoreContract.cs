namespace Cluster.Backup.Tests;

/// <summary>The behaviour that every store must have, and one round of all commands on it.</summary>
internal static class StoreContract
{
    public static async Task CheckAsync(IBackupStore store, TestLocation location)
    {
        var buffer = new byte[4];
        Assert.Empty(await store.ListAsync("", default).ToArrayAsync());
        await Assert.ThrowsAsync<FileNotFoundException>(() => store.ReadAsync("a/b/c", 0, buffer, default));
        await store.WriteAsync("a/b/c", "replaced"u8.ToArray(), default);
        await store.WriteAsync("a/b/c", "-012345-"u8.ToArray().AsMemory(1, 6), default);
        await store.WriteAsync("ab/d", new byte[1], default);
        Assert.Equal(("a/b/c", 6L), await store.ListAsync("a", default).Select(file => (file.Name, file.Size)).SingleAsync());
        Assert.Equal(4, await store.ReadAsync("a/b/c", 1, buffer, default));
        Assert.Equal("1234"u8.ToArray(), buffer);
        Assert.Equal(1, await store.ReadAsync("a/b/c", 5, buffer, default));
        Assert.Equal(0, await store.ReadAsync("a/b/c", 9, buffer, default));
        foreach (var name in new[] { "a/b/c", "ab/d", "ab/d" })
            await store.DeleteAsync(name, default);

        var cluster = new FakeCluster().AddEverything();
        await location.CreateAsync(PruneTests.CreateCluster(0, 1), store);
        await location.CreateAsync(cluster, store);
        Assert.NotEqual(0, (await location.PruneAsync(store: store)).DeletedPacks);
        Assert.True((await location.VerifyAsync(store: store)).IsSound);
        await location.AssertRestoresAsync(cluster, store: store);
    }
}
