using Cluster.Model;

namespace Cluster.Pinset.Records;

/// <summary>
/// The stored form of a <see cref="PinBasis"/>, which is field 12 of a pin's record. Its own fields are records too: 1 is the
/// administrator's claim and 2 the stored write. Older versions and clients skip the field.
/// </summary>
internal static class PinBasisCodec
{
    /// <summary>The room for the tag and the length of a field.</summary>
    private const int MaxHeaderBytes = 6;

    internal static byte[] ToBytes(PinBasis basis)
    {
        var own = basis.Own is null ? [] : PinRecord.ToBytes(basis.Own);
        var stored = basis.Stored is null ? [] : PinRecord.ToBytes(basis.Stored);
        var bytes = new byte[own.Length + stored.Length + (2 * MaxHeaderBytes)];
        var writer = new ProtobufWriter(bytes);
        writer.Bytes(1, own);
        writer.Bytes(2, stored);
        return bytes[..writer.Length];
    }

    internal static PinBasis Read(ReadOnlySpan<byte> bytes)
    {
        Pin? own = null, stored = null;
        for (var reader = new ProtobufReader(bytes, PinRecord.Name); reader.Next();)
        {
            if (reader.Field == 1)
                own = PinRecord.Read(reader.Content, hasBasis: false);
            else if (reader.Field == 2)
                stored = PinRecord.Read(reader.Content, hasBasis: false);
        }

        return new PinBasis(own, stored);
    }
}
