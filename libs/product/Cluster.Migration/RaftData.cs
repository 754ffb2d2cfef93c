using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Cluster.Migration.Raft;
using Cluster.Model;
using Ipld;

namespace Cluster.Migration;

/// <summary>
/// The pinset of a Raft peer of v1.1.6: its newest snapshot, and what the log has after it. The log can end with operations that were not yet agreed on
/// when the peer stopped; they are included, because an acknowledged one may be among them.
/// </summary>
public sealed class RaftData
{
    private const int MaxCidBytes = 512;

    private readonly Dictionary<Cid, Pin> _pins = [];

    private RaftData(string folder)
    {
        ReadSnapshot(Path.Combine(folder, "snapshots"));
        var log = Path.Combine(folder, "raft.db");
        if (File.Exists(log))
            ReadLog(new BoltDatabase(File.ReadAllBytes(log)).Read("logs"));
        else if (LastIndex == 0)
            throw new UnreadableDataException($"{folder} has neither a snapshot nor a log");
    }

    /// <param name="entries">The whole log: keys and values.</param>
    internal RaftData(IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> entries) => ReadLog(entries);

    /// <summary>The pins, in no particular order.</summary>
    public IReadOnlyCollection<Pin> Pins => _pins.Values;

    /// <summary>Index of the last log entry that is included; 0 if there is none.</summary>
    public ulong LastIndex { get; private set; }

    /// <summary>Term of that entry.</summary>
    public ulong LastTerm { get; private set; }

    /// <summary>Number of members of the cluster.</summary>
    public int Members { get; private set; }

    /// <summary>Reads the data folder of Raft.</summary>
    /// <exception cref="UnreadableDataException">The data is damaged or not understood.</exception>
    public static RaftData Read(string folder)
    {
        try
        {
            return new RaftData(folder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            throw new UnreadableDataException($"{folder} cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Tells the operator how to find the member that has every acknowledged change.</summary>
    public string DescribePosition() =>
        $"The log of this peer ends in term {LastTerm} at index {LastIndex}. A member that lags lacks acknowledged pins, so use the export of "
        + "the one with the highest term, and among those with the highest index";

    private static (ulong Term, ulong Index) Order(string snapshot)
    {
        // The name is term-index-milliseconds; an unfinished snapshot ends with .tmp.
        var parts = Path.GetFileName(snapshot).Split('-');
        return parts.Length == 3 && ulong.TryParse(parts[0], CultureInfo.InvariantCulture, out var term)
            && ulong.TryParse(parts[1], CultureInfo.InvariantCulture, out var index) && ulong.TryParse(parts[2], CultureInfo.InvariantCulture, out _)
            ? (term, index)
            : default;
    }

    private static ulong Checksum(ReadOnlySpan<byte> bytes)
    {
        // CRC-64/ECMA with reflected bits.
        var crc = ulong.MaxValue;
        foreach (var value in bytes)
        {
            crc ^= value;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc & 1) == 0 ? crc >> 1 : (crc >> 1) ^ 0xc96c5795d7870f42;
        }

        return ~crc;
    }

    private void ReadSnapshot(string folder)
    {
        if (!Directory.Exists(folder))
            return;
        var newest = Directory.EnumerateDirectories(folder).Where(static path => Order(path) != default)
            .OrderByDescending(Order).ThenByDescending(static path => path, StringComparer.Ordinal).FirstOrDefault();
        if (newest is null)
            return;
        using var meta = JsonDocument.Parse(File.ReadAllBytes(Path.Combine(newest, "meta.json")));
        if (meta.RootElement.GetProperty("Version").GetInt32() != 1)
            throw new UnreadableDataException($"{newest} has an unknown version");
        var state = File.ReadAllBytes(Path.Combine(newest, "state.bin"));
        if (Checksum(state) != BinaryPrimitives.ReadUInt64BigEndian(meta.RootElement.GetProperty("CRC").GetBytesFromBase64()))
            throw new UnreadableDataException($"{newest} is damaged: the checksum is wrong");
        (LastTerm, LastIndex) = (meta.RootElement.GetProperty("Term").GetUInt64(), meta.RootElement.GetProperty("Index").GetUInt64());
        Members = meta.RootElement.GetProperty("Configuration").GetProperty("Servers").GetArrayLength();
        Span<byte> cidBytes = stackalloc byte[MaxCidBytes];
        for (var reader = new SpanReader(state); !reader.IsAtEnd;)
        {
            var entry = Msgpack.ReadMap(ref reader);
            var key = Encoding.UTF8.GetString(entry.GetValueOrDefault("k") as byte[] ?? []);
            if (!Base32.TryDecode(key.AsSpan().TrimStart('/'), cidBytes, out var length) || !Cid.TryFromBytes(cidBytes[..length], out var cid, out _))
                throw new UnreadableDataException($"{newest} has the invalid key {key}");
            if (!PinProtobuf.TryParse(entry.GetValueOrDefault("v") as byte[] ?? [], out var pin, out var error))
                throw new UnreadableDataException($"{newest} has an invalid pin: {error}");
            _pins[cid] = pin! with { Cid = cid };
        }
    }

    private static int ReadMembers(byte[] configuration)
    {
        var reader = new SpanReader(configuration);
        return (Msgpack.ReadMap(ref reader).GetValueOrDefault("Servers") as object?[])?.Length ?? throw new UnreadableDataException("the log has an invalid list of members");
    }

    private void ReadLog(IEnumerable<(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)> entries)
    {
        const long command = 0;
        const long membership = 5;
        foreach (var (key, value) in entries)
        {
            if (key.Length != 8)
                throw new UnreadableDataException("the log has an invalid key");
            var index = BinaryPrimitives.ReadUInt64BigEndian(key.Span);
            if (index <= LastIndex)
                continue;
            if (index != LastIndex + 1)
                throw new UnreadableDataException($"the log lacks the entries from {LastIndex + 1} to {index - 1}");
            var reader = new SpanReader(value.Span);
            var entry = Msgpack.ReadMap(ref reader);
            LastIndex = index;
            LastTerm = entry.GetValueOrDefault("Term") is long term ? (ulong)term : LastTerm;
            var data = entry.GetValueOrDefault("Data") as byte[] ?? [];
            if (entry.GetValueOrDefault("Type") is null or command)
                Apply(data);
            else if (entry["Type"] is membership)
                Members = ReadMembers(data);
        }
    }

    private void Apply(byte[] command)
    {
        const long pinned = 1;
        const long unpinned = 2;
        var reader = new SpanReader(command);
        var operation = Msgpack.ReadMap(ref reader);
        var pin = operation.GetValueOrDefault("c") as Dictionary<string, object?> ?? throw new UnreadableDataException("an operation of the log has no pin");
        switch (operation.GetValueOrDefault("p"))
        {
            case pinned:
                var added = StoredPin.Read(pin);
                _pins[added.Cid] = added;
                break;
            case unpinned:
                _pins.Remove(StoredPin.ReadCid(pin, "c"));
                break;
            default:
                throw new UnreadableDataException("the log has an unknown operation");
        }
    }
}
