using System.Runtime.Versioning;
using Ipld;

namespace Cluster.Backup.Tests;

public sealed class EncryptionTests : IDisposable
{
    private readonly TestLocation _location = new(isRemote: true);
    private readonly FakeCluster _cluster = new();
    private readonly AgeKey _key = AgeKey.Generate();

    public EncryptionTests() => _location.Context = _location.Context with { Store = new EncryptedStore(Store, _key) };

    private MemoryStore Store => _location.Store;

    public void Dispose() => _location.Dispose();

    [Fact]
    public Task An_encrypted_location_behaves_as_a_store() => StoreContract.CheckAsync(_location.Context.Store, _location);

    [Fact]
    public async Task Every_file_but_the_marker_is_encrypted_and_named_after_its_encrypted_bytes()
    {
        await _location.CreateAsync(_cluster.AddEverything());

        Assert.Equal("{\"version\":2,\"encryption\":\"age\"}\n"u8.ToArray(), Store[EncryptedStore.Marker]);
        Assert.All(Store.GetNames().Except([EncryptedStore.Marker]), name =>
        {
            Assert.Matches($@"{FileNames.Hash(Store[name])[..8]}.*\.age$", name);
            var plainHash = FileNames.Hash(Assert.IsType<byte[]>(AgeFile.Decrypt(_key, Store[name])));
            Assert.DoesNotContain(Store.Log, operation => operation.Contains(plainHash));
        });
    }

    [Theory]
    [InlineData("nothing")]
    [InlineData(EncryptedStore.Marker)]
    [InlineData("backups/2")]
    public async Task No_run_with_another_key_or_without_one_adds_a_file(string lost)
    {
        await _location.CreateAsync(_cluster.AddEverything());
        Array.ForEach(Store.GetNames(lost), Store.Remove);
        var names = Store.GetNames();

        await Assert.ThrowsAsync<BackupException>(() => _location.CreateAsync(_cluster, new EncryptedStore(Store, AgeKey.Generate())));
        await Assert.ThrowsAsync<BackupException>(() => _location.CreateAsync(_cluster, Store));

        Assert.Equal(names, Store.GetNames());
        Assert.Equal(0, (await _location.CreateAsync(_cluster)).AddedBlocks);
    }

    [Fact]
    public async Task A_plain_location_takes_neither_a_key_nor_the_secret_of_the_names()
    {
        await _location.CreateAsync(_cluster, Store);
        var plain = _location.Context with { Store = Store };

        await Assert.ThrowsAsync<BackupException>(() => _location.CreateAsync(_cluster));
        await Assert.ThrowsAsync<BackupException>(() => BackupCreator.RunAsync(plain, _cluster, new() { NamesSecret = "1" }, default));
        Assert.Single(Store.GetNames("backups/"));
    }

    [Fact]
    public async Task Later_backups_of_the_same_cluster_keep_the_last_secret_of_the_names()
    {
        (string Cluster, string? Secret)[] runs = [("a", "1"), ("a", "2"), ("b", null), ("a", null)];
        foreach (var (cluster, secret) in runs)
            await BackupCreator.RunAsync(_location.Context, _cluster, new() { Cluster = cluster, NamesSecret = secret }, default);

        await _location.PruneAsync();

        var kept = (await Catalog.ReadAsync(_location.Context.Store, default)).Backups;
        Assert.Equal(["b:", "a:2"], kept.Select(backup => $"{backup.Cluster}:{backup.Manifest.NamesSecret}"));
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task The_cache_is_private_on_a_machine_that_only_restores()
    {
        await _location.CreateAsync(_cluster.AddEverything());
        var cache = _location.Context.CacheDirectory;
        Directory.Delete(cache, recursive: true);

        await _location.AssertRestoresAsync(_cluster);

        string[] folders = [cache, Assert.Single(Directory.GetDirectories(cache))];
        Assert.All(folders, folder => Assert.Equal("700", Convert.ToString((int)File.GetUnixFileMode(folder), 8)));
    }

    [Fact]
    public async Task A_changed_byte_costs_only_the_blocks_of_its_chunk()
    {
        _location.Context = _location.Context with { PackSize = 1 << 20 };
        for (byte i = 1; i <= 10; i++)
            _cluster.Pin(_cluster.Add(Multicodec.Raw, [.. Enumerable.Repeat(i, 50_000)]));
        await _location.CreateAsync(_cluster);
        Store[Assert.Single(Store.GetNames("packs/"))][100_000] ^= 1;

        Assert.Equal(8, (await _location.RestoreAsync(new())).Restored);
        Assert.Equal(8, (await _location.RepairAsync()).Backups[0].Saved);
        Assert.Equal(2, (await _location.CreateAsync(_cluster)).AddedBlocks);
        await _location.AssertRestoresAsync(_cluster);
    }
}
