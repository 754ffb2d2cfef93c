using System.Diagnostics;
using Cluster.Testing.LocalIpfs;
using Ipld;

namespace Cluster.Backup.Tests;

public sealed class DirectoryTests : IDisposable
{
    /// <summary>A backup that the first release with backups has written. Every later one must restore it, so it never changes.</summary>
    private static readonly string Sample = Path.Combine(RepositoryPaths.Root, "tests", "data", "backups", "format-1");

    private readonly TestLocation _location = new();
    private readonly string _path;
    private readonly DirectoryStore _store;

    public DirectoryTests()
    {
        _path = Path.Combine(_location.Folder, "new", "backup");
        _store = new(_path);
        _location.Context = _location.Context with { Store = _store };
    }

    public void Dispose()
    {
        _store.Dispose();
        _location.Dispose();
    }

    [Fact]
    public Task A_directory_behaves_as_a_store() => StoreContract.CheckAsync(_store, _location);

    [Fact]
    public async Task Only_the_owner_can_read_a_backup_and_no_temporary_file_stays()
    {
        await _location.CreateAsync(new FakeCluster().AddEverything());

        var all = Directory.GetFileSystemEntries(_location.Folder, "*", SearchOption.AllDirectories);
        Assert.All(all, path => Assert.Equal(0, (int)File.GetUnixFileMode(path) & 0b111_111));
        Assert.Empty(Directory.GetFiles(Path.Combine(_path, "tmp")).Concat(Directory.GetFiles(_location.Context.CacheDirectory)));
    }

    [Fact]
    public async Task A_reader_does_not_create_a_missing_directory()
    {
        await Assert.ThrowsAsync<BackupException>(() => _location.VerifyAsync());
        await Assert.ThrowsAsync<BackupException>(() => _location.PruneAsync());
        Assert.False(Directory.Exists(_path));
    }

    [Theory]
    [InlineData("")]
    [InlineData("s3://")]
    [InlineData("s3:///prefix")]
    [InlineData("sftp://host/path")]
    public void Anything_but_a_directory_or_a_bucket_is_refused(string location) =>
        Assert.Throws<BackupException>(() => BackupStores.Open(location, _location.Clock, Assert.Fail));

    [Fact]
    public async Task The_sample_of_format_1_verifies_restores_and_can_be_continued()
    {
        var cluster = new FakeCluster().AddEverything();
        var pending = cluster.Pin(CidPrefix.V1.Sum(Multicodec.Raw, "mistyped"u8), "pending");
        cluster.Fails = request => request.Pin == pending ? ProblemKind.Pending : null;
        foreach (var file in Directory.GetFiles(Sample, "*", SearchOption.AllDirectories))
            await _store.WriteAsync(Path.GetRelativePath(Sample, file), await File.ReadAllBytesAsync(file), default);

        Assert.Equal("alerts", Assert.Single((await Catalog.ReadAsync(_store, default)).Find(null).Manifest.Webhooks).Name);
        Assert.True((await _location.VerifyAsync()).IsSound);
        await _location.AssertRestoresAsync(cluster);
        var index = Directory.GetFiles(Path.Combine(_path, "index"));
        Assert.Equal(0, (await _location.CreateAsync(cluster)).AddedBlocks);
        Assert.Equal(index, Directory.GetFiles(Path.Combine(_path, "index")));
    }

    [ProgramFact("age")]
    public async Task Age_turns_the_packs_of_the_sample_of_format_2_into_CAR_files()
    {
        var (sample, blocks) = (Path.Combine(Sample, "..", "format-2"), 0);
        foreach (var pack in Directory.GetFiles(sample, "*.car.age", SearchOption.AllDirectories))
        {
            using var age =
                Process.Start(new ProcessStartInfo("age", ["-d", "-i", sample + ".key", pack]) { RedirectStandardOutput = true });
            using var car = await CarReader.OpenAsync(age!.StandardOutput.BaseStream, acceptVersion2: false, default);
            while (await car.ReadBlockAsync(default) is not null)
                blocks++;
        }

        Assert.Equal(8, blocks);
    }

    [KuboFact]
    public async Task Plain_Kubo_imports_the_packs_and_pins_all_content()
    {
        var cluster = new FakeCluster().AddEverything();
        await _location.CreateAsync(cluster);
        var repository = Path.Combine(_location.Folder, "kubo");
        await RunAsync("init", "--profile=test");

        await RunAsync(["--offline", "dag", "import", .. Directory.GetFiles(_path, "*.car", SearchOption.AllDirectories)]);

        string[] names = ["file", "directory", "raw", "json", "cbor", "sharded"];
        string[] roots = [.. cluster.Entries.Where(pin => names.Contains(pin.Options.Name)).Select(pin => pin.Cid.ToString())];
        Assert.Equal(names.Length, (await RunAsync(["--offline", "pin", "add", .. roots])).Split("recursively").Length - 1);
        Assert.StartsWith("sharded 1...", await RunAsync("--offline", "cat", cluster.AddLeaf("sharded 1").ToString()));

        async Task<string> RunAsync(params string[] arguments)
        {
            var result = await KuboCommand.RunAsync(repository, arguments);
            Assert.True(result.ExitCode == 0, result.Errors);
            return result.Output;
        }
    }
}
