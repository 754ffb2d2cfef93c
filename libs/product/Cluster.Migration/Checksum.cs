using System.Buffers.Binary;
using System.Numerics;

namespace Cluster.Migration;

/// <summary>CRC-32C, and the form in which LevelDB and its successors store it: rotated, and a constant added.</summary>
internal static class Checksum
{
    /// <summary>The plain sum.</summary>
    public static uint Crc32C(ReadOnlySpan<byte> bytes) => Update(uint.MaxValue, bytes) ^ uint.MaxValue;

    public static uint Compute(ReadOnlySpan<byte> bytes) => Mask(Crc32C(bytes));

    /// <summary>The checksum of two parts that are not adjacent.</summary>
    public static uint Compute(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second) =>
        Mask(Update(Update(uint.MaxValue, first), second) ^ uint.MaxValue);

    private static uint Mask(uint crc) => unchecked(BitOperations.RotateRight(crc, 15) + 0xa282ead8);

    private static uint Update(uint crc, ReadOnlySpan<byte> bytes)
    {
        for (; bytes.Length >= 8; bytes = bytes[8..])
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (var value in bytes)
            crc = BitOperations.Crc32C(crc, value);
        return crc;
    }
}
