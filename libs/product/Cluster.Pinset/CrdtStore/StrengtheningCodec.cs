using Cluster.Model;

namespace Cluster.Pinset.CrdtStore;

/// <summary>
/// The field <c>hold</c> (104) of a value that was written for a user with the role <c>pin</c>. It is the first field, so that it is
/// recognized without parsing.
/// </summary>
public static class StrengtheningCodec
{
    private static ReadOnlySpan<byte> Field => [0xC0, 0x06, 1];

    public static bool IsStrengthening(ReadOnlySpan<byte> value) => value.StartsWith(Field);

    public static byte[] Write(Pin pin) => [.. Field, .. PinProtobuf.ToBytes(pin)];
}
