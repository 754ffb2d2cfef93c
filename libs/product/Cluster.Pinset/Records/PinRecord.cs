using System.Text;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Pinset.Records;

/// <summary>
/// Stored form of a pin: the encoding of <c>ipfscluster.v1.Pin</c>, so that lists are sent without decoding. As in v1.1.6, user allocations are not
/// stored, times have a resolution of one second, and the mode follows from the depth.
/// </summary>
public static class PinRecord
{
    /// <summary>Name of a record in error messages.</summary>
    internal const string Name = "a record of the pinset";

    /// <summary>The stored bytes of <paramref name="pin"/>.</summary>
    public static byte[] ToBytes(Pin pin)
    {
        var options = pin.Options;
        var optionsSize = OptionsSize(pin);
        var basis = pin.Basis is null ? null : PinBasisCodec.ToBytes(pin.Basis);
        var ancestry = pin.Ancestry?.ToBytes() ?? [];
        var size = SizeOfBytes(pin.Cid.Bytes.Length) + 2 + SizeOfPeers(pin.Allocations) + 6 + SizeOfBytes(pin.Reference.Bytes.Length)
            + TimeSize(pin.Timestamp) + SizeOfBytes(optionsSize, evenEmpty: true) + SizeOfPeers(pin.LeavingPeers) + 2 + SizeOfText(pin.Author)
            + TimeSize(pin.FirstTimestamp) + (basis is null ? 0 : SizeOfBytes(basis.Length, evenEmpty: true))
            + SizeOfBytes(ancestry.Length) + SizeOfPeers(pin.ReplacedPeers);
        var bytes = new byte[size];
        var writer = new ProtobufWriter(bytes);
        writer.Bytes(1, pin.Cid.Bytes);
        writer.Varint(2, (ulong)pin.Type.ToStoredIndex());
        if (pin.Allocations is not null)
        {
            for (var i = 0; i < pin.Allocations.Count; i++)
                writer.BytesAlways(3, pin.Allocations[i].Bytes);
        }

        writer.Signed(4, pin.MaxDepth);
        writer.Bytes(5, pin.Reference.Bytes);
        WriteTime(ref writer, 6, pin.Timestamp);
        writer.Header(7, optionsSize);
        WriteOptions(ref writer, pin, options);
        for (var i = 0; i < pin.LeavingPeers.Count; i++)
            writer.BytesAlways(8, pin.LeavingPeers[i].Bytes);
        writer.Varint(9, pin.HasUserAllocations ? 1UL : 0);
        writer.Text(10, pin.Author);
        if (basis is not null)
            writer.BytesAlways(12, basis);
        WriteTime(ref writer, 13, pin.FirstTimestamp);
        writer.Bytes(14, ancestry);
        for (var i = 0; i < pin.ReplacedPeers.Count; i++)
            writer.BytesAlways(15, pin.ReplacedPeers[i].Bytes);
        return writer.Length == bytes.Length ? bytes : bytes[..writer.Length];
    }

    /// <summary>Reads a record.</summary>
    /// <exception cref="FormatException">The bytes are damaged.</exception>
    public static Pin Read(ReadOnlySpan<byte> record) => Read(record, hasBasis: true);

    /// <summary>Reads a record. One inside a basis has no basis of its own, which bounds the depth.</summary>
    internal static Pin Read(ReadOnlySpan<byte> record, bool hasBasis)
    {
        Cid cid = default, reference = default;
        var type = PinType.Bad;
        var depth = 0;
        GoTime timestamp = default, firstTimestamp = default;
        ReadOnlySpan<byte> options = default;
        List<PeerId>? allocations = null, leaving = null, replaced = null;
        var hasUserAllocations = false;
        PinBasis? basis = null;
        PinAncestry? ancestry = null;
        string author = string.Empty, removedBy = string.Empty;
        var reader = new ProtobufReader(record, Name);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: cid = Cid.FromBytes(reader.Content); break;
                case 2: type = PinTypes.FromStoredIndex(reader.Number); break;
                case 3: (allocations ??= []).Add(PeerId.FromBytes(reader.Content)); break;
                case 4: depth = reader.Signed; break;
                case 5: reference = Cid.FromBytes(reader.Content); break;
                case 6: timestamp = ReadTime(reader.Content); break;
                case 7: options = reader.Content; break;
                case 8: (leaving ??= []).Add(PeerId.FromBytes(reader.Content)); break;
                case 9: hasUserAllocations = reader.Number != 0; break;
                case 10: author = Encoding.UTF8.GetString(reader.Content); break;
                case 11: removedBy = Encoding.UTF8.GetString(reader.Content); break;
                case 12 when hasBasis: basis = PinBasisCodec.Read(reader.Content); break;
                case 13: firstTimestamp = ReadTime(reader.Content); break;
                case 14: ancestry = PinAncestry.Read(reader.Content); break;
                case 15: (replaced ??= []).Add(PeerId.FromBytes(reader.Content)); break;
            }
        }

        return new Pin
        {
            Cid = cid,
            Type = type,
            Allocations = allocations is null ? [] : allocations,
            LeavingPeers = leaving?.ToArray() ?? [],
            ReplacedPeers = replaced?.ToArray() ?? [],
            HasUserAllocations = hasUserAllocations,
            Author = author,
            RemovedBy = removedBy,
            Basis = basis,
            MaxDepth = depth,
            Reference = reference,
            Timestamp = timestamp,
            FirstTimestamp = firstTimestamp,
            Ancestry = ancestry,
            Options = ReadOptions(options, PinDepth.ToMode(depth)),
        };
    }

    /// <summary>Returns a removed record with its remover. <see cref="ToBytes"/> omits that field, so a restored pin loses it.</summary>
    internal static byte[] WithRemover(byte[] record, string user)
    {
        var field = new byte[SizeOfText(user)];
        new ProtobufWriter(field).Text(11, user);
        return [.. record, .. field];
    }

    internal static GoTime ReadTime(ReadOnlySpan<byte> bytes)
    {
        long seconds = 0, nanos = 0;
        var reader = new ProtobufReader(bytes, Name);
        while (reader.Next())
        {
            if (reader.Field == 1)
                seconds = unchecked((long)reader.Number);
            else if (reader.Field == 2)
                nanos = unchecked((long)reader.Number);
        }

        return GoTime.FromUnix(seconds, nanos);
    }

    private static PinOptions ReadOptions(ReadOnlySpan<byte> bytes, PinMode mode)
    {
        int minimum = 0, maximum = 0;
        var name = string.Empty;
        ulong shardSize = 0;
        GoTime expireAt = default;
        List<KeyValuePair<string, string>>? metadata = null;
        Cid update = default;
        List<Multiaddr>? origins = null;
        var reader = new ProtobufReader(bytes, Name);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case 1: minimum = reader.Signed; break;
                case 2: maximum = reader.Signed; break;
                case 3: name = Encoding.UTF8.GetString(reader.Content); break;
                case 5: shardSize = reader.Number; break;
                case 7: expireAt = ReadTime(reader.Content); break;
                case 8: (metadata ??= []).Add(ReadEntry(reader.Content)); break;
                case 9: update = Cid.FromBytes(reader.Content); break;
                case 10: (origins ??= []).Add(Multiaddr.FromBytes(reader.Content)); break;
            }
        }

        return new PinOptions
        {
            Replication = new ReplicationFactors(minimum, maximum),
            Name = name,
            Mode = mode,
            ShardSize = shardSize,
            ExpireAt = expireAt,
            Metadata = metadata is null ? null : Metadata.From(metadata),
            PinUpdate = update,
            Origins = origins is null ? [] : origins,
        };
    }

    private static KeyValuePair<string, string> ReadEntry(ReadOnlySpan<byte> bytes)
    {
        string key = string.Empty, value = string.Empty;
        var reader = new ProtobufReader(bytes, Name);
        while (reader.Next())
        {
            if (reader.Field == 1)
                key = Encoding.UTF8.GetString(reader.Content);
            else if (reader.Field == 2)
                value = Encoding.UTF8.GetString(reader.Content);
        }

        return new(key, value);
    }

    private static void WriteOptions(ref ProtobufWriter writer, Pin pin, PinOptions options)
    {
        writer.Signed(1, options.Replication.Minimum);
        writer.Signed(2, options.Replication.Maximum);
        writer.Text(3, options.Name);
        writer.Varint(4, (ulong)PinDepth.ToMode(pin.MaxDepth));
        writer.Varint(5, options.ShardSize);
        if (HasExpiry(options))
            WriteTime(ref writer, 7, options.ExpireAt);
        if (options.Metadata is not null)
        {
            foreach (ref readonly var entry in options.Metadata.Entries)
            {
                writer.Header(8, EntrySize(entry));
                writer.Text(1, entry.Key);
                writer.Text(2, entry.Value);
            }
        }

        writer.Bytes(9, options.PinUpdate.Bytes);
        if (options.Origins is null)
            return;
        for (var i = 0; i < options.Origins.Count; i++)
            writer.BytesAlways(10, options.Origins[i].Bytes);
    }

    /// <summary>Whether the stored form has an expiry; one within the first second of 1970 counts as none.</summary>
    private static bool HasExpiry(PinOptions options) => !IsUnset(options.ExpireAt) && options.ExpireAt.UnixSeconds != 0;

    private static bool IsUnset(GoTime time) => time.ToStoredPrecision().IsZero;

    private static void WriteTime(ref ProtobufWriter writer, int field, GoTime time)
    {
        if (IsUnset(time))
            return;
        var seconds = unchecked((ulong)time.UnixSeconds);
        writer.Header(field, seconds == 0 ? 0 : 1 + ProtobufWriter.VarintSize(seconds));
        writer.Varint(1, seconds);
    }

    private static int TimeSize(GoTime time) => IsUnset(time) ? 0 : 3 + ProtobufWriter.VarintSize(unchecked((ulong)time.UnixSeconds));

    private static int OptionsSize(Pin pin)
    {
        var options = pin.Options;
        var size = SizeOfVarint(ProtobufWriter.ZigZag(options.Replication.Minimum)) + SizeOfVarint(ProtobufWriter.ZigZag(options.Replication.Maximum))
            + SizeOfText(options.Name) + SizeOfVarint((ulong)PinDepth.ToMode(pin.MaxDepth)) + SizeOfVarint(options.ShardSize)
            + (HasExpiry(options) ? ExactTimeSize(options.ExpireAt) : 0) + SizeOfBytes(options.PinUpdate.Bytes.Length);
        if (options.Metadata is not null)
        {
            foreach (ref readonly var entry in options.Metadata.Entries)
                size += SizeOfBytes(EntrySize(entry), evenEmpty: true);
        }

        if (options.Origins is not null)
        {
            for (var i = 0; i < options.Origins.Count; i++)
                size += SizeOfBytes(options.Origins[i].Bytes.Length, evenEmpty: true);
        }

        return size;
    }

    private static int ExactTimeSize(GoTime time)
    {
        if (IsUnset(time))
            return 0;
        var seconds = unchecked((ulong)time.UnixSeconds);
        return seconds == 0 ? 2 : 3 + ProtobufWriter.VarintSize(seconds);
    }

    private static int EntrySize(in KeyValuePair<string, string> entry) => SizeOfText(entry.Key) + SizeOfText(entry.Value);

    private static int SizeOfPeers(IReadOnlyList<PeerId>? peers)
    {
        var size = 0;
        for (var i = 0; i < peers?.Count; i++)
            size += SizeOfBytes(peers[i].Bytes.Length, evenEmpty: true);
        return size;
    }

    // All field numbers are below 16: a tag is one byte.
    private static int SizeOfVarint(ulong value) => value == 0 ? 0 : 1 + ProtobufWriter.VarintSize(value);

    private static int SizeOfText(string text) => SizeOfBytes(Encoding.UTF8.GetByteCount(text));

    private static int SizeOfBytes(int length, bool evenEmpty = false) =>
        length == 0 && !evenEmpty ? 0 : 1 + ProtobufWriter.VarintSize((ulong)length) + length;
}
