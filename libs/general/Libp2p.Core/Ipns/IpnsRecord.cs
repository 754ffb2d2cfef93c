using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Ipld;
using Libp2p.Wire;

namespace Libp2p.Ipns;

/// <summary>
/// An IPNS record whose signature is valid for its name. It may have expired, which the caller checks with its own clock. The format is
/// that of https://specs.ipfs.tech/ipns/ipns-record/.
/// </summary>
public sealed class IpnsRecord
{
    /// <summary>The size in bytes above which a record is rejected.</summary>
    public const int MaxSize = 10 * 1024;

    /// <summary>The media type of a record in HTTP.</summary>
    public const string MediaType = "application/vnd.ipfs.ipns-record";

    private const int PublicKeyField = 7;
    private const int SignatureField = 8;
    private const int DataField = 9;

    private readonly IpnsData _data;

    private IpnsRecord(PeerId name, IpnsData data, byte[] bytes) => (Name, _data, Bytes) = (name, data, bytes);

    /// <summary>The name, which is the ID of the key that signed the record.</summary>
    public PeerId Name { get; }

    /// <summary>The path that the name points to, such as <c>/ipfs/CID</c>.</summary>
    public string Value => _data.Path;

    /// <summary>The version of the name. A higher one replaces a lower one.</summary>
    public ulong Sequence => _data.Sequence;

    /// <summary>The time at which the record stops being valid.</summary>
    public DateTimeOffset Expiry => _data.Expiry;

    /// <summary>The time for which a reader may use the record without looking for a newer one.</summary>
    public TimeSpan TimeToLive => TimeSpan.FromTicks((long)(_data.TtlNanoseconds / TimeSpan.NanosecondsPerTick));

    /// <summary>The serialized record.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>Signs a record. It has only the signature of version 2, because no current reader checks the older one.</summary>
    public static IpnsRecord Create(PrivateKey key, string value, ulong sequence, DateTimeOffset expiry, TimeSpan timeToLive)
    {
        ArgumentNullException.ThrowIfNull(key);
        var data = IpnsData.Create(value, sequence, expiry, timeToLive);
        var signed = data.Encode();
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new ProtoWriter(buffer);
        if (!key.PeerId.TryExtractPublicKey(out _, out _))
            writer.Bytes(PublicKeyField, key.PublicKey.ToProtobuf());
        writer.Bytes(SignatureField, key.Sign(GetSignedBytes(signed)));
        writer.Bytes(DataField, signed);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(buffer.WrittenCount, MaxSize, nameof(value));
        return new IpnsRecord(key.PeerId, data, buffer.WrittenSpan.ToArray());
    }

    /// <summary>Reads a record, and verifies that the key of <paramref name="name"/> has signed it.</summary>
    public static bool TryRead(PeerId name, ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out IpnsRecord? record, out string error)
    {
        record = null;
        error = $"the record is larger than {MaxSize} bytes";
        if (bytes.Length > MaxSize)
            return false;

        ReadOnlySpan<byte> publicKey = default, signature = default, signed = default;
        var reader = new ProtoReader(bytes);
        while (reader.Next(out var field))
        {
            if (field == PublicKeyField)
                publicKey = reader.Bytes();
            else if (field == SignatureField)
                signature = reader.Bytes();
            else if (field == DataField)
                signed = reader.Bytes();
            else
                reader.Skip();
        }

        error = "the data is not an IPNS record with a signature of version 2";
        if (reader.Malformed || signature.IsEmpty || signed.IsEmpty)
            return false;

        error = "the record is not signed with the key of its name";
        if (FindKey(name, publicKey) is not { } key || !key.Verify(GetSignedBytes(signed), signature))
            return false;

        try
        {
            var data = IpnsData.Decode(signed);
            error = "the unsigned fields of the record differ from the signed ones";
            if (!data.MatchesLegacyFields(bytes))
                return false;
            (record, error) = (new IpnsRecord(name, data, bytes.ToArray()), "");
            return true;
        }
        catch (IpldDecodeException failure)
        {
            error = $"the signed data of the record is invalid: {failure.Message}";
            return false;
        }
    }

    /// <summary>Returns whether readers prefer this record to another one of the same name.</summary>
    public bool Supersedes(IpnsRecord other)
    {
        ArgumentNullException.ThrowIfNull(other);
        return Sequence != other.Sequence ? Sequence > other.Sequence : Expiry > other.Expiry;
    }

    private static byte[] GetSignedBytes(ReadOnlySpan<byte> data) => [.. "ipns-signature:"u8, .. data];

    private static PublicKey? FindKey(PeerId name, ReadOnlySpan<byte> included)
    {
        if (included.IsEmpty)
            return name.TryExtractPublicKey(out var embedded, out _) ? embedded : null;
        return PublicKey.TryFromProtobuf(included, out var key, out _) && name.Matches(key) ? key : null;
    }
}
