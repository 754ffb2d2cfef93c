using System.Buffers;
using Cluster.Migration;
using Cluster.Migration.Badger;
using Cluster.Migration.Lsm;
using Cluster.Migration.Raft;

namespace Cluster.Fuzzing.MigrationTargets;

/// <summary>Parsers for the data folders of v1.1.6: they read the input or refuse it.</summary>
public static class MigrationTarget
{
    /// <summary>The manifest of LevelDB and Pebble, without its frame.</summary>
    public static void FuzzManifest(ReadOnlySpan<byte> input) => Try(input, static bytes =>
    {
        var manifest = new Manifest();
        manifest.Apply(bytes);
        Check.That(manifest.Tables.All(static table => table.Level < 64), "a table has an impossible level");
    });

    /// <summary>A log with its frame, checksums included: mostly finds the end of a log.</summary>
    public static void FuzzLog(ReadOnlySpan<byte> input) => Try(input, static bytes =>
    {
        var log = new LogReader(new MemoryStream(bytes), 2, mustBeComplete: false);
        for (var record = new ArrayBufferWriter<byte>(); log.TryRead(record);)
            Check.That(record.WrittenCount <= bytes.Length, "a record is longer than its log");
    });

    /// <summary>A batch of a log.</summary>
    public static void FuzzBatch(ReadOnlySpan<byte> input) => Try(input, static bytes =>
    {
        var table = new MemoryTable();
        table.AddBatch(bytes, []);
        Walk(table.CreateCursor([]));
    });

    /// <summary>A data block of rows.</summary>
    public static void FuzzRows(ReadOnlySpan<byte> input) => Try(input, static bytes => Walk(new RowBlockCursor(bytes, hasValuePrefix: true)));

    /// <summary>A data block of columns.</summary>
    public static void FuzzColumns(ReadOnlySpan<byte> input) => Try(input, static bytes => Walk(new ColumnBlockCursor(bytes)));

    /// <summary>A block of deleted ranges.</summary>
    public static void FuzzRangeDeletions(ReadOnlySpan<byte> input) => Try(input, static bytes => Table.ReadRangeDeletions(bytes, []));

    /// <summary>The end of a table.</summary>
    public static void FuzzFooter(ReadOnlySpan<byte> input) => Try(input, static bytes => Footer.Read(bytes));

    /// <summary>A compressed block; the first byte is the kind of compression.</summary>
    public static void FuzzCompression(ReadOnlySpan<byte> input) => Try(input, static bytes =>
    {
        if (bytes.Length > 0)
            BlockFile.Decompress(bytes[0], bytes.AsSpan(1));
    });

    /// <summary>The manifest of Badger.</summary>
    public static void FuzzBadgerManifest(ReadOnlySpan<byte> input) => Try(input, static bytes => BadgerManifest.Read(bytes));

    /// <summary>Both kinds of logs of Badger. The first byte chooses.</summary>
    public static void FuzzBadgerLog(ReadOnlySpan<byte> input) => Try(input, static bytes =>
    {
        if (bytes.Length > 0)
            _ = BadgerLog.Replay(bytes, 1, bytes[0] == 3, mayBeTorn: true).Count();
    });

    /// <summary>A block of a table of Badger 1.6.</summary>
    public static void FuzzBadgerBlock(ReadOnlySpan<byte> input) => Try(input, static bytes =>
    {
        using var logs = new BadgerValueLogs("/nowhere", isVersion3: false);
        Walk(new BadgerBlockCursor(logs, bytes, 10));
    });

    /// <summary>The index of a table of Badger 3.</summary>
    public static void FuzzBadgerIndex(ReadOnlySpan<byte> input) => Try(input, static bytes =>
    {
        var buffer = new FlatBuffer(bytes);
        foreach (var block in buffer.GetTables(buffer.Root, 0))
            _ = buffer.GetBytes(block, 0).Length + buffer.GetNumber(block, 1);
    });

    /// <summary>The database of a Raft log.</summary>
    public static void FuzzBoltDatabase(ReadOnlySpan<byte> input) => Try(input, static bytes =>
    {
        foreach (var (key, value) in new BoltDatabase(bytes).Read("logs").Take(10_000))
            Check.That(key.Length + value.Length <= bytes.Length, "an entry is longer than its database");
    });

    /// <summary>A pin of a Raft log.</summary>
    public static void FuzzRaftPin(ReadOnlySpan<byte> input) => Try(input, static bytes =>
    {
        var reader = new SpanReader(bytes);
        Check.That(StoredPin.Read(Msgpack.ReadMap(ref reader)).Cid.IsDefined, "a pin without a CID");
    });

    private static void Walk(EntryCursor entries)
    {
        while (entries.MoveNext())
            _ = entries.Key.Length + entries.Value.Length + (long)entries.Trailer;
    }

    private static void Try(ReadOnlySpan<byte> input, Action<byte[]> parse)
    {
        try
        {
            parse(input.ToArray());
        }
        catch (UnreadableDataException e)
        {
            Check.That(e.Message.Length > 0, "a refusal without a reason");
        }
    }
}
