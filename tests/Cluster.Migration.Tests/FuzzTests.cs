using System.Buffers;
using System.Buffers.Binary;
using Cluster.Fuzzing;
using Cluster.Fuzzing.MigrationTargets;
using Cluster.Migration.Badger;
using Cluster.Migration.Lsm;
using Cluster.Migration.Raft;

namespace Cluster.Migration.Tests;

/// <summary>Mutations of what v1.1.6 has written.</summary>
public sealed class FuzzTests
{
    private static readonly Lazy<Dictionary<string, (FuzzTarget Target, byte[][] Corpus)>> targets = new(Collect);

    public static TheoryData<string> Names =>
        ["manifest", "log", "batch", "rows", "columns", "range deletions", "footer", "compression", "bolt", "raft pin", "badger manifest", "badger log", "badger block", "badger index"];

    [Theory]
    [MemberData(nameof(Names))]
    public void Any_input_is_read_or_refused(string name) => Run(name, 3_000, seed: 1);

    [Theory]
    [MemberData(nameof(Names))]
    [Trait("Category", "Long")]
    [Trait("Category", "Slow")]
    public void Much_input_is_read_or_refused(string name) => Run(name, 300_000, Random.Shared.Next());

    private static void Run(string name, int iterations, int seed)
    {
        var (target, corpus) = targets.Value[name];
        Assert.NotEmpty(corpus);
        FuzzRunner.Run(target, corpus, iterations, seed);
    }

    private static Dictionary<string, (FuzzTarget Target, byte[][] Corpus)> Collect()
    {
        using var pebble = new SampleFolder("pebble");
        using var raft = new SampleFolder("raft");
        using var badger = new SampleFolder("badger");
        using var badger3 = new SampleFolder("badger3");
        var (old, present) = (Path.Combine(badger.Path, "badger"), Path.Combine(badger3.Path, "badger3"));
        var presentTable = File.ReadAllBytes(Path.Combine(present, "000001.sst"));
        var data = Path.Combine(pebble.Path, "pebble");
        var log = File.ReadAllBytes(Path.Combine(data, "000002.log"));
        var batches = Records(log, 2);
        using var table = new BlockFile(Path.Combine(data, "000005.sst"));
        var end = table.ReadRaw(table.Length - Footer.MaxLength, Footer.MaxLength);
        var index = table.Read(Footer.Read(end).Index);
        var block = new ColumnBlock(index, 0);
        var columns = table.Read(new BlockHandle(block.GetNumbers(1, block.Rows)[0], block.GetNumbers(2, block.Rows)[0]));
        var bolt = File.ReadAllBytes(Path.Combine(raft.Path, "raft", "raft.db"));
        var operations = new BoltDatabase(bolt).Read("logs").Select(static entry =>
        {
            var reader = new SpanReader(entry.Value.Span);
            return Msgpack.ReadMap(ref reader).GetValueOrDefault("Data") as byte[] ?? [];
        });

        // A command is a map whose first key is c; its value is the pin.
        byte[][] pins = [.. operations.Where(static command => command.Length > 40 && command[2] == (byte)'c').Select(static command => command[3..])];
        byte[] rows = [0, 9, 2, (byte)'a', 1, 1, 0, 0, 0, 0, 0, 0, 0, (byte)'v', 0, 0, 0, 0, 1, 0, 0, 0];
        return new()
        {
            ["manifest"] = (MigrationTarget.FuzzManifest, Records(File.ReadAllBytes(Path.Combine(data, "MANIFEST-000001")), 0)),
            ["log"] = (MigrationTarget.FuzzLog, [log]),
            ["batch"] = (MigrationTarget.FuzzBatch, batches),
            ["rows"] = (MigrationTarget.FuzzRows, [rows]),
            ["columns"] = (MigrationTarget.FuzzColumns, [columns]),
            ["range deletions"] = (MigrationTarget.FuzzRangeDeletions, [columns, index]),
            ["footer"] = (MigrationTarget.FuzzFooter, [end]),
            ["compression"] = (MigrationTarget.FuzzCompression, [[0, 1, 2], [1, .. Snappier.Snappy.CompressToArray(columns)], [7, 3, .. Convert.FromHexString("28B52FFD2003190000616263")]]),
            ["badger manifest"] = (MigrationTarget.FuzzBadgerManifest, [File.ReadAllBytes(Path.Combine(old, "MANIFEST")), File.ReadAllBytes(Path.Combine(present, "MANIFEST"))]),
            ["badger log"] = (MigrationTarget.FuzzBadgerLog,
            [
                [1, .. File.ReadAllBytes(Path.Combine(old, "000000.vlog"))], [3, .. File.ReadAllBytes(Path.Combine(present, "000001.vlog"))[BadgerLog.HeaderSize..]],
            ]),
            ["badger block"] = (MigrationTarget.FuzzBadgerBlock, [File.ReadAllBytes(Path.Combine(old, "000001.sst"))[..1000]]),

            // Index, its length, a checksum of 6 bytes, its length.
            ["badger index"] = (MigrationTarget.FuzzBadgerIndex, [presentTable[^(14 + BinaryPrimitives.ReadInt32BigEndian(presentTable.AsSpan(presentTable.Length - 14)))..^14]]),
            ["bolt"] = (MigrationTarget.FuzzBoltDatabase, [bolt]),
            ["raft pin"] = (MigrationTarget.FuzzRaftPin, pins),
        };
    }

    private static byte[][] Records(byte[] log, ulong number)
    {
        var reader = new LogReader(new MemoryStream(log), number, mustBeComplete: false);
        var records = new List<byte[]>();
        for (var record = new ArrayBufferWriter<byte>(); reader.TryRead(record);)
            records.Add(record.WrittenSpan.ToArray());
        return [.. records];
    }
}
