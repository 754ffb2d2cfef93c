using System.Buffers;
using System.Globalization;
using System.Text;
using Ipld;
using Libp2p.Wire;

namespace Libp2p.Ipns;

/// <summary>The signed part of an IPNS record, which is a map in DAG-CBOR.</summary>
internal sealed class IpnsData(byte[] value, byte[] validity, ulong sequence, ulong ttlNanoseconds)
{
    // The only type of validity: the record is valid until a time.
    private const ulong EndOfLife = 0;

    public string Path { get; } = Encoding.UTF8.GetString(value);

    public DateTimeOffset Expiry { get; } = ParseTime(validity);

    public ulong Sequence => sequence;

    public ulong TtlNanoseconds => ttlNanoseconds;

    public static IpnsData Create(string path, ulong sequence, DateTimeOffset expiry, TimeSpan timeToLive) => new(
        Encoding.UTF8.GetBytes(path),
        Encoding.ASCII.GetBytes(expiry.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fffffff'00Z'", CultureInfo.InvariantCulture)),
        sequence,
        checked((ulong)timeToLive.Ticks * TimeSpan.NanosecondsPerTick));

    /// <exception cref="IpldDecodeException">The data is no such map, or lacks a required field.</exception>
    public static IpnsData Decode(ReadOnlySpan<byte> data)
    {
        byte[]? value = null, validity = null;
        ulong? sequence = null, validityType = null;
        ulong ttl = 0;
        var reader = new DagCborReader(data);
        for (var count = reader.ReadMapHead(); count > 0; count--)
        {
            switch (reader.ReadText())
            {
                case "Value":
                    value = reader.ReadBytes().ToArray();
                    break;
                case "Validity":
                    validity = reader.ReadBytes().ToArray();
                    break;
                case "ValidityType":
                    validityType = ReadNumber(ref reader);
                    break;
                case "Sequence":
                    sequence = ReadNumber(ref reader);
                    break;
                case "TTL":
                    ttl = ReadNumber(ref reader);
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        return reader.IsAtEnd && value is not null && validity is not null && sequence is not null && validityType == EndOfLife
            ? new IpnsData(value, validity, sequence.Value, ttl)
            : throw new IpldDecodeException("it must be one map with Value, Validity, Sequence and the ValidityType 0");
    }

    /// <summary>Returns the canonical encoding, in which keys are ordered by length and then by bytes.</summary>
    public byte[] Encode()
    {
        var writer = new ArrayBufferWriter<byte>();
        DagCbor.WriteMapHead(writer, 5);
        DagCbor.WriteText(writer, "TTL");
        DagCbor.WriteInteger(writer, ttlNanoseconds);
        DagCbor.WriteText(writer, "Value");
        DagCbor.WriteBytes(writer, value);
        DagCbor.WriteText(writer, "Sequence");
        DagCbor.WriteInteger(writer, sequence);
        DagCbor.WriteText(writer, "Validity");
        DagCbor.WriteBytes(writer, validity);
        DagCbor.WriteText(writer, "ValidityType");
        DagCbor.WriteInteger(writer, EndOfLife);
        return writer.WrittenSpan.ToArray();
    }

    /// <summary>A record may repeat its data in unsigned fields for old readers. Returns whether it has none, or the same values.</summary>
    public bool MatchesLegacyFields(ReadOnlySpan<byte> record)
    {
        ReadOnlySpan<byte> oldValue = default, oldSignature = default, oldValidity = default;
        ulong oldType = 0, oldSequence = 0, oldTtl = 0;
        var reader = new ProtoReader(record);
        while (reader.Next(out var field))
        {
            switch (field)
            {
                case 1:
                    oldValue = reader.Bytes();
                    break;
                case 2:
                    oldSignature = reader.Bytes();
                    break;
                case 3:
                    oldType = reader.Varint();
                    break;
                case 4:
                    oldValidity = reader.Bytes();
                    break;
                case 5:
                    oldSequence = reader.Varint();
                    break;
                case 6:
                    oldTtl = reader.Varint();
                    break;
                default:
                    reader.Skip();
                    break;
            }
        }

        if (reader.Malformed)
            return false;
        if (oldValue.IsEmpty && oldSignature.IsEmpty)
            return true;
        return oldValue.SequenceEqual(value) && oldValidity.SequenceEqual(validity)
            && (oldType, oldSequence, oldTtl) == (EndOfLife, sequence, ttlNanoseconds);
    }

    private static ulong ReadNumber(ref DagCborReader reader) =>
        reader.ReadInteger() is var number && number >= 0 ? (ulong)number : throw new IpldDecodeException("a number is negative");

    /// <summary>Reads RFC 3339. Exact formats allow only seven decimals, and records have nine, so the shape is checked by hand.</summary>
    private static DateTimeOffset ParseTime(byte[] validity)
    {
        var text = Encoding.ASCII.GetString(validity);
        var hasDateTimeAndZone = text is { Length: >= 20 } and [_, _, _, _, '-', _, _, '-', _, _, 'T', ..]
            && (text[^1] == 'Z' || text[^6] is '+' or '-');
        return hasDateTimeAndZone && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time)
            ? time
            : throw new IpldDecodeException("its Validity is not a time in the form of RFC 3339");
    }
}
