using Ipld;

namespace Cluster.Backup.Tests;

/// <summary>A location with tiny packs and index files, so that a few blocks reach every path of the code.</summary>
internal sealed class TestLocation : IDisposable
{
    /// <summary>The time stands still in a test, except for one second after each command.</summary>
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(1);

    public TestLocation(TestLocation? copied = null, bool isRemote = false)
    {
        Clock = new(copied?.Clock.GetUtcNow() ?? new DateTimeOffset(2026, 12, 27, 4, 0, 0, TimeSpan.Zero));
        Store = copied?.Store.Copy(Clock) ?? new(Clock) { IsRemote = isRemote };
        Context = new(Store, Path.Combine(Folder, "cache"), Clock)
        {
            PackSize = 1000,
            IndexRows = 8,
            Warn = Warnings.Add,
            ReportProblem = Problems.Add,
            ReportLostFile = (_, path) => LostFiles.Add(path),
        };
    }

    public string Folder { get; } = Directory.CreateTempSubdirectory("backup-").FullName;

    public FakeTimeProvider Clock { get; }

    public MemoryStore Store { get; }

    public BackupContext Context { get; set; }

    public List<string> Warnings { get; } = [];

    public List<PinProblem> Problems { get; } = [];

    public List<string> LostFiles { get; } = [];

    public Task<CreateResult> CreateAsync(FakeCluster cluster, IBackupStore? store = null) =>
        RunAsync(store, context => BackupCreator.RunAsync(context, cluster, new() { Cluster = cluster.Id }, default));

    public Task<PruneResult> PruneAsync(int keep = 1, bool force = true, IBackupStore? store = null) =>
        RunAsync(store, context => BackupPruner.RunAsync(context, new() { Last = keep, Force = force }, default));

    public Task<VerifyResult> VerifyAsync(bool readsData = true, IBackupStore? store = null) =>
        RunAsync(store, context => BackupVerifier.VerifyAsync(context, null, readsData ? PackSubset.All : null, default));

    public Task<VerifyResult> RepairAsync(IBackupStore? store = null) =>
        RunAsync(store, context => BackupVerifier.RepairAsync(context, null, default));

    public Task<RestoreSummary> RestoreAsync(FakeCluster target, Cid[]? named = null, string? id = null, IBackupStore? store = null) =>
        RunAsync(store, async context =>
        {
            var backup = (await Catalog.ReadAsync(context.Store, default)).Find(id);
            return await BackupRestorer.RunAsync(context, backup, target, new() { Named = named ?? [] }, default);
        });

    /// <summary>Checks by the bytes that a backup restores a cluster.</summary>
    public async Task AssertRestoresAsync(FakeCluster expected, string? id = null, IBackupStore? store = null)
    {
        var target = new FakeCluster();
        Assert.Equal(0, (await RestoreAsync(target, id: id, store: store)).Failed);
        expected.AssertEquals(target);
    }

    public string FindPack(Cid block) =>
        Assert.Single(Store.GetNames("packs/"), name => PackFormat.Scan(Store[name], 0).Any(entry => entry.Block.Cid == block));

    /// <summary>Changes one byte of a block, and returns the name of its pack.</summary>
    public string Damage(Cid block, bool atStart = false)
    {
        var name = FindPack(block);
        var bytes = Store[name].ToArray();
        var row = PackFormat.Scan(bytes, 0).First(entry => entry.Block.Cid == block).Row;
        bytes[atStart ? row.Offset : row.Offset + row.Length - 1] ^= 0x55;
        Store[name] = bytes;
        return name;
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);

    private async Task<T> RunAsync<T>(IBackupStore? store, Func<BackupContext, Task<T>> command)
    {
        var result = await command(Context with { Store = store ?? Context.Store });
        Clock.Advance(Step);
        return result;
    }
}
