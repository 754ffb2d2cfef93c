using System.Diagnostics;
using System.Text;
using System.Text.Json;
using Cluster.Migration;
using Cluster.Migration.Lsm;
using Cluster.Migration.Tests;
using Cluster.Model;
using Cluster.Model.Configuration;
using Cluster.Pinset.CrdtStore;
using Cluster.Pinset.RaftStore;
using Cluster.Pinset.Takeover;
using Cluster.Pinset.Transfer;
using Cluster.Storage;
using Crdt;

namespace Cluster.Pinset.Tests;

public sealed class TakeoverTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("takeover-").FullName;

    private string DatabaseFolder => Path.Combine(_folder, "consensus");

    [Theory]
    [InlineData("pebble")]
    [InlineData("leveldb")]
    [InlineData("leveldb-restarted")]
    [InlineData("badger")]
    [InlineData("badger3")]
    [InlineData("raft")]
    public async Task A_sample_folder_opens_with_all_its_pins(string sample)
    {
        await UnpackAsync(sample);
        var before = Snapshot();
        var report = Run();
        Assert.Equal($"took over 5 pins of v1.1.6 from {_folder}/{sample.Split('-')[0]}, which stays as it is", report!.Message);
        Assert.Equal(before, Snapshot());
        Assert.Equal(
            (await File.ReadAllLinesAsync(Path.Combine(Samples, sample + ".jsonl"))).Order(StringComparer.Ordinal),
            (await ExportAsync()).Order(StringComparer.Ordinal));
        Assert.Null(Run());
    }

    [Fact]
    public async Task A_Raft_peer_that_was_alone_keeps_its_pinset_in_Raft_mode()
    {
        await UnpackAsync("raft");
        var folder = new RaftDataFolder(Path.Combine(_folder, "raft"));
        var old = RaftData.Read(folder.Root);
        Assert.Equal((1, 5), (old.Members, old.Pins.Count));
        Assert.Equal(folder.Root + ".old.0", await OfflineRaftState.TakeOverAsync(folder, old, backups: 6));
        Assert.True(File.Exists(Path.Combine(_folder, "raft.old.0", "raft.db")));
        Assert.False(folder.IsOfVersion1);
        using var database = Database.Open(folder.State, new DatabaseOptions { Format = PinStore.Format });
        Assert.Equal(5ul, PinStore.Open(database).Totals.Count);
    }

    [Fact]
    public async Task The_peer_continues_as_the_same_replica()
    {
        await UnpackAsync("pebble");
        Run();
        using var database = Open();
        var store = PinStore.Open(database);
        var core = MerkleCrdt.Open(new CrdtStoreReader(store));
        var head = Assert.Single(core.Heads);
        Assert.Equal(5ul, head.Value);
        Assert.False(core.IsDirty);
        Assert.Empty(core.Missing);
    }

    [Fact]
    public async Task A_database_that_was_never_used_does_not_hide_the_old_data()
    {
        await UnpackAsync("pebble");
        using (var database = Open())
            PinStore.Open(database);
        Assert.Contains("took over 5 pins", Run()!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_folder_with_both_kinds_of_data_uses_ours()
    {
        await UnpackAsync("pebble");
        using (var database = Open())
        {
            using var transaction = PinStore.Open(database).Begin();
            transaction.Put(StoreFixture.Pin(1));
            transaction.Commit(Durability.Synced);
        }

        Assert.Null(Run());
        Assert.Single(await ExportAsync());
    }

    [Fact]
    public async Task An_empty_start_on_purpose_is_final()
    {
        await UnpackAsync("pebble");
        Assert.True(Run(new TakeoverOptions { StartEmpty = true })!.IsWarning);
        Assert.Null(Run());
        Assert.Equal([""], await ExportAsync());
    }

    [Fact]
    public async Task Changes_of_v1_1_6_after_the_takeover_are_added_once()
    {
        await UnpackAsync("pebble");
        ReplaceData(pins: 3);
        Assert.Contains("took over 3 pins", Run()!.Message, StringComparison.Ordinal);
        using (var database = Open())
        {
            using var transaction = PinStore.Open(database).Begin();
            transaction.Put(StoreFixture.Pin(9));
            transaction.Commit(Durability.Synced);
        }

        ReplaceData(pins: 5);
        Assert.Equal($"took over 2 changes that v1.1.6 has made since the takeover, from {_folder}/pebble", Run()!.Message);
        Assert.Equal(6, (await ExportAsync()).Length);
        Assert.Null(Run());
    }

    [Fact]
    public async Task Changes_of_v1_1_6_do_not_undo_a_cleanup()
    {
        await UnpackAsync("pebble");
        ReplaceData(pins: 3);
        Run();
        using (var database = Open())
            OfflineState.Clean(PinStore.Open(database));
        ReplaceData(pins: 5);
        Assert.Equal($"the data of v1.1.6 in {_folder}/pebble has changed, but belongs to another pinset: it is not used", Run()!.Message);
        Assert.Null(Run());
        Assert.Equal([""], await ExportAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_an_import_of_v1_1_6_only_its_later_changes_are_added(bool wasTakenOverByEarlierRelease)
    {
        await TakeOverThreePinsAsync();
        if (wasTakenOverByEarlierRelease)
            DeleteTakeoverRecord();

        // Pin 9 was exported and then unpinned here. v1.1.6 adds pin 4 and removes pin 2.
        ReplaceData([1, 2, 3, 9], [4], [-2]);
        Assert.Equal($"took over 2 changes that v1.1.6 has made since its import, from {_folder}/pebble", Run()!.Message);
        Assert.Equal([1, 3, 4], ListPins());
        Assert.Null(Run());

        // It runs again on the same data. Its first changes are not repeated.
        ReplaceData([1, 2, 3, 9], [4], [-2], [5]);
        Assert.StartsWith("took over 1 changes", Run()!.Message, StringComparison.Ordinal);
        Assert.Equal([1, 3, 4, 5], ListPins());
    }

    [Fact]
    public async Task An_import_of_v1_1_6_that_fills_several_nodes_is_no_change()
    {
        await TakeOverThreePinsAsync();
        ReplaceData([1, 2, 3, .. Enumerable.Range(100, 7000)], [9], [4]);
        Run();
        Assert.Equal([1, 2, 3, 4], ListPins());
    }

    [Fact]
    public async Task The_first_pin_after_a_cleanup_of_v1_1_6_is_added()
    {
        await TakeOverThreePinsAsync();
        ReplaceData([4], [5]);
        Run();
        Assert.Equal([1, 2, 3, 4, 5], ListPins());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_import_of_v1_1_6_counts_only_if_it_follows_our_own_import(bool wasTakenOverByEarlierRelease)
    {
        await TakeOverThreePinsAsync();
        var export = (await ExportAsync())[0];
        ReplaceData([1, 2, 3], [4]);
        if (wasTakenOverByEarlierRelease)
            DeleteTakeoverRecord();
        using (var database = Open())
            await OfflineState.ImportAsync(PinStore.Open(database), new MemoryStream(Encoding.UTF8.GetBytes(export)), new(), default);

        Assert.True(Run()!.IsWarning);
        ReplaceData([1, 2, 3], [4], [5]);
        Assert.True(Run()!.IsWarning);
        Assert.Equal([1], ListPins());

        ReplaceData([1], [6]);
        Assert.False(Run()!.IsWarning);
        Assert.Equal([1, 6], ListPins());
    }

    [Fact]
    public async Task Changes_of_v1_1_6_do_not_undo_an_empty_start()
    {
        await UnpackAsync("pebble");
        ReplaceData(pins: 3);
        Run(new TakeoverOptions { StartEmpty = true });
        ReplaceData(pins: 5);
        Assert.True(Run()!.IsWarning);
        Assert.Empty(ListPins());
    }

    [Theory]
    [InlineData("pebble", "marker.format-version.000011.024", "marker.format-version.000011.025", "has the unknown format version 025")]
    [InlineData("pebble", "000005.sst", "000006.sst", "000005.sst is missing or incomplete")]
    [InlineData("pebble", "000004.log", "000004.lost", "lacks the log 000004")]
    [InlineData("leveldb", "MANIFEST-000000", "MANIFEST-000001", "MANIFEST-000000 is missing or incomplete")]
    public async Task Data_that_is_not_understood_is_refused_with_the_way_out(string sample, string file, string renamed, string reason)
    {
        await UnpackAsync(sample);
        File.Move(Path.Combine(_folder, sample, file), Path.Combine(_folder, sample, renamed));
        var refusal = Assert.Throws<TakeoverException>(() => Run());
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        Assert.Contains($"ipfs-cluster-service --config {_folder} state export -f pins.json", refusal.Message, StringComparison.Ordinal);
        Assert.Contains($"ipfs-cluster-service --config {_folder} state import -f pins.json", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("daemon --bootstrap", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("daemon --start-empty", refusal.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(DatabaseFolder));

        // A peer that joins a cluster has the pinset from there; if it never gets it, the next start refuses again.
        Assert.True(Run(new TakeoverOptions { JoinsCluster = true })!.IsWarning);
        using (var database = Open())
            PinStore.Open(database);
        Assert.Throws<TakeoverException>(() => Run());
    }

    [Fact]
    public async Task A_takeover_that_was_interrupted_is_repeated()
    {
        await UnpackAsync("pebble");
        Run();
        Directory.Move(DatabaseFolder, DatabaseFolder + ".unfinished");
        File.Delete(Path.Combine(DatabaseFolder + ".unfinished", "CURRENT"));
        Assert.Contains("took over 5 pins", Run()!.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(DatabaseFolder + ".unfinished"));
    }

    [Fact]
    public async Task A_large_folder_has_exactly_the_pins_that_v1_1_6_listed()
    {
        await UnpackAsync("pebble-large");
        Run();
        using var xz = Process.Start(new ProcessStartInfo("xz", ["-dc", Path.Combine(Samples, "pebble-large.cids.xz")]) { RedirectStandardOutput = true })!;
        var expected = (await xz.StandardOutput.ReadToEndAsync()).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var pinned = (await ExportAsync()).Select(static line => JsonElement.Parse(line).GetProperty("cid").GetString());
        Assert.Equal(expected.Order(StringComparer.Ordinal), pinned.Order(StringComparer.Ordinal));
    }

    [Fact]
    [Trait("Category", "Long")]
    [Trait("Category", "Slow")]
    public async Task Ten_times_as_many_pins_need_no_more_memory()
    {
        const int pins = 60_000;
        await UnpackAsync("pebble");
        ReplaceData(pins);
        var peak = 0L;
        using (new Timer(_ => peak = Math.Max(peak, GC.GetTotalMemory(forceFullCollection: false)), null, 0, 10))
            Assert.Contains($"took over {pins} pins", Run()!.Message, StringComparison.Ordinal);
        Assert.InRange(peak, 0, 256 << 20);
        Assert.Equal(pins, (await ExportAsync()).Length);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string Samples => GoldenFiles.GetCommittedPath("files", "folders");

    /// <summary>Writes the data of a peer that has made one node after the other. A negative number removes that pin.</summary>
    private static void WriteFolder(string folder, int[][] nodes)
    {
        var entries = new SortedDictionary<string, byte[]>(StringComparer.Ordinal) { ["/c/crdt_version"] = [2] };
        var additions = new Dictionary<string, string>();
        BlockId[] heads = [];
        var height = 0ul;
        foreach (var numbers in nodes)
        {
            var added = numbers.Where(static number => number > 0).Select(static number => StoreFixture.Pin(number, new string('n', 100)));
            var removed = numbers.Where(static number => number < 0).Select(static number => CrdtPinEntry.FromCid(StoreFixture.Cid(-number)));
            var delta = new Delta
            {
                Elements = [.. added.Select(static pin => new DeltaElement(CrdtPinEntry.FromCid(pin.Cid), PinProtobuf.ToBytes(pin)))],
                Tombstones = [.. removed.Select(key => new DeltaTombstone(key, additions[key]))],
                Priority = ++height,
            };
            var block = new DagNode { Links = heads, Delta = delta }.Encode();
            heads = [BlockId.FromBlock(block)];
            var id = heads[0].ToElementId();
            entries["/c/b" + id] = [];
            entries["/c/b/blocks" + id] = block;
            foreach (var (key, value) in delta.Elements)
            {
                additions[key] = id;
                entries["/c/s/s" + key + id] = [];
                entries["/c/s/k" + key + "/v"] = value.ToArray();
                entries["/c/s/k" + key + "/p"] = Varint(height + 1);
            }

            foreach (var (key, addition) in delta.Tombstones)
            {
                entries["/c/s/t" + key + addition] = [];
                entries.Remove("/c/s/k" + key + "/v");
                entries.Remove("/c/s/k" + key + "/p");
            }
        }

        entries["/c/h" + heads[0].ToElementId()] = Varint(height);
        var writer = new PebbleFolderWriter(folder);
        foreach (var table in entries.Select(static entry => (entry.Key, 1ul, KeyKind.Set, entry.Value)).Chunk(10_000))
            writer.AddTable(6, table);
        writer.Finish();
    }

    private void ReplaceData(int pins) => ReplaceData([.. Enumerable.Range(1, pins).Select(static number => new[] { number })]);

    private void ReplaceData(params int[][] nodes)
    {
        var folder = Path.Combine(_folder, "pebble");
        Directory.Delete(folder, recursive: true);
        WriteFolder(folder, nodes);
    }

    private async Task TakeOverThreePinsAsync()
    {
        await UnpackAsync("pebble");
        ReplaceData([3], [2], [1]);
        Run();
    }

    private void DeleteTakeoverRecord()
    {
        using var database = Open();
        using var batch = new WriteBatch();
        batch.Delete([0x0F, (byte)'T']);
        database.Write(batch, Durability.Synced);
    }

    private int[] ListPins()
    {
        using var database = Open();
        var store = PinStore.Open(database);
        int[] pins = [.. Enumerable.Range(1, 9).Where(number => store.Contains(StoreFixture.Cid(number)))];
        Assert.Equal((ulong)pins.Length, store.Totals.Count);
        return pins;
    }

    private static byte[] Varint(ulong value)
    {
        var bytes = new List<byte>();
        for (; value >= 0x80; value >>= 7)
            bytes.Add((byte)(value | 0x80));
        return [.. bytes, (byte)value];
    }

    private TakeoverReport? Run(TakeoverOptions? options = null)
    {
        var context = new ConfigurationContext { Folder = _folder, Environment = new Dictionary<string, string>(), HostName = "test" };
        var configuration = ConfigurationLoader.Load(File.ReadAllText(Path.Combine(_folder, "service.json")), context);
        return StateTakeover.Run(DatabaseFolder, configuration, options ?? new TakeoverOptions(), CancellationToken.None);
    }

    private Database Open() => Database.Open(DatabaseFolder, new DatabaseOptions { Format = PinStore.Format });

    private async Task<string[]> ExportAsync()
    {
        using var database = Open();
        using var output = new MemoryStream();
        await StateExport.RunAsync(PinStore.Open(database), output, CancellationToken.None);
        return Encoding.UTF8.GetString(output.ToArray()).TrimEnd('\n').Split('\n');
    }

    /// <summary>Names, times and contents of the files of v1.1.6.</summary>
    private string[] Snapshot() =>
    [
        .. Directory.EnumerateFiles(_folder, "*", SearchOption.AllDirectories).Where(path => !path.StartsWith(DatabaseFolder, StringComparison.Ordinal)).Order()
            .Select(path => $"{path} {File.GetLastWriteTimeUtc(path):O} {Convert.ToHexString(System.Security.Cryptography.SHA256.HashData(File.ReadAllBytes(path)))}"),
    ];

    private async Task UnpackAsync(string sample)
    {
        using var tar = Process.Start("tar", ["-xJf", Path.Combine(Samples, sample + ".tar.xz"), "-C", _folder]);
        await tar.WaitForExitAsync();
        Assert.Equal(0, tar.ExitCode);
    }
}
