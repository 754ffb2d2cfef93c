using System.Buffers;
using Libp2p;
using Libp2p.Ipns;
using Libp2p.Wire;

namespace Cluster.Fuzzing.Libp2p;

/// <summary>IPNS records. The input is also signed as the data of a record, because the owner of a name can sign anything.</summary>
public static class IpnsRecordTarget
{
    private static readonly PrivateKey Key = PrivateKey.FromEd25519Seed(new byte[32]);

    /// <summary>The target.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        Read(input);
        var record = new ArrayBufferWriter<byte>();
        var writer = new ProtoWriter(record);
        writer.Bytes(8, Key.Sign([.. "ipns-signature:"u8, .. input]));
        writer.Bytes(9, input);
        Read(record.WrittenSpan);
    }

    /// <summary>Returns a valid record, and its signed data.</summary>
    public static IEnumerable<byte[]> CreateCorpus()
    {
        var expiry = DateTimeOffset.FromUnixTimeSeconds(1_800_000_000);
        var record = IpnsRecord.Create(Key, "/ipfs/bafkqaaa", 7, expiry, TimeSpan.FromMinutes(1)).Bytes.ToArray();
        return [record, IpnsData.Create("/ipfs/bafkqaaa", 7, expiry, TimeSpan.FromMinutes(1)).Encode()];
    }

    private static void Read(ReadOnlySpan<byte> bytes)
    {
        if (!IpnsRecord.TryRead(Key.PeerId, bytes, out var record, out var error))
        {
            Check.That(error.Length > 0, "refused without a reason");
            return;
        }

        Check.That(record.Bytes.Span.SequenceEqual(bytes), "bytes change by being read");
        Check.That(record.TimeToLive >= TimeSpan.Zero && !record.Supersedes(record), "an impossible record");
    }
}
