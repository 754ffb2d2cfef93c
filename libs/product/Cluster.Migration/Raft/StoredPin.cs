using System.Buffers.Binary;
using System.Text;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Migration.Raft;

/// <summary>A pin as v1.1.6 writes it to the log of Raft: a map with short names.</summary>
internal static class StoredPin
{
    /// <exception cref="UnreadableDataException">The map is not a pin.</exception>
    public static Pin Read(Dictionary<string, object?> map)
    {
        try
        {
            var pin = new Pin
            {
                Cid = ReadCid(map, "c") is { IsDefined: true } cid ? cid : throw new UnreadableDataException("a pin has no CID"),
                Type = (PinType)Number(map, "t"),
                Allocations = [.. Bytes(map, "a").Select(static bytes => PeerId.FromBytes(bytes))],
                MaxDepth = (int)Number(map, "d"),
                Reference = ReadCid(map, "r"),
                Timestamp = Time(map, "i"),
                Options = PinOptions.Default with
                {
                    Replication = new ReplicationFactors((int)Number(map, "rn"), (int)Number(map, "rx")),
                    Name = Encoding.UTF8.GetString(map.GetValueOrDefault("n") as byte[] ?? []),
                    ShardSize = (ulong)Number(map, "s"),
                    ExpireAt = Time(map, "e"),
                    Metadata = map.GetValueOrDefault("m") is Dictionary<string, object?> metadata
                        ? Metadata.From([.. metadata.Select(static entry => KeyValuePair.Create(entry.Key, Encoding.UTF8.GetString(entry.Value as byte[] ?? [])))])
                        : null,
                    PinUpdate = ReadCid(map, "pu"),
                    Origins = [.. Bytes(map, "g").Select(ReadAddress)],
                },
            };

            // The state holds the encoded form, which leaves some fields out.
            return PinProtobuf.Parse(PinProtobuf.ToBytes(pin));
        }
        catch (Exception e) when (e is FormatException or ArgumentException or OverflowException)
        {
            throw new UnreadableDataException($"a pin of the log cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Returns the CID of a pin.</summary>
    public static Cid ReadCid(Dictionary<string, object?> map, string name) =>
        map.GetValueOrDefault(name) is byte[] bytes
            ? Cid.TryFromBytes(bytes, out var cid, out var error) ? cid : throw new UnreadableDataException($"a pin has an invalid CID: {error}")
            : default;

    private static Multiaddr ReadAddress(byte[] bytes) =>
        Multiaddr.TryFromBytes(bytes, out var address, out var error) ? address : throw new UnreadableDataException($"a pin has an invalid address: {error}");

    private static long Number(Dictionary<string, object?> map, string name) => map.GetValueOrDefault(name) switch
    {
        null => 0,
        long number => number,
        ulong number => checked((long)number),
        _ => throw new UnreadableDataException($"the field {name} of a pin is no number"),
    };

    private static IEnumerable<byte[]> Bytes(Dictionary<string, object?> map, string name) =>
        (map.GetValueOrDefault(name) as object?[] ?? []).Select(item => item as byte[] ?? throw new UnreadableDataException($"the field {name} of a pin is invalid"));

    private static GoTime Time(Dictionary<string, object?> map, string name)
    {
        if (map.GetValueOrDefault(name) is not byte[] bytes)
            return GoTime.Zero;
        switch (bytes.Length)
        {
            case 4:
                return GoTime.FromUnix(BinaryPrimitives.ReadUInt32BigEndian(bytes));
            case 8:
                var packed = BinaryPrimitives.ReadUInt64BigEndian(bytes);
                return GoTime.FromUnix((long)(packed & 0x3_ffff_ffff), (long)(packed >> 34));
            case 12:
                return GoTime.FromUnix(BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(4)), BinaryPrimitives.ReadUInt32BigEndian(bytes));
            default:
                throw new UnreadableDataException($"the time {name} of a pin is invalid");
        }
    }
}
