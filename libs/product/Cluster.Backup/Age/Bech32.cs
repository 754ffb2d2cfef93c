namespace Cluster.Backup;

/// <summary>The Bech32 encoding of BIP 173, in lower case, in which age writes its keys.</summary>
internal static class Bech32
{
    private const string Alphabet = "qpzry9x8gf2tvdw0s3jn54khce6mua7l";
    private const int ChecksumLength = 6;

    private static ReadOnlySpan<int> Generator => [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];

    public static string Encode(string prefix, byte[] data)
    {
        var digits = Regroup(data, fromBits: 8, toBits: 5);
        var checksum = ComputeChecksum(prefix, digits);
        for (var place = ChecksumLength - 1; place >= 0; place--)
            digits.Add((byte)((checksum >> (5 * place)) & 31));
        return $"{prefix}1{string.Concat(digits.Select(static digit => Alphabet[digit]))}";
    }

    /// <summary>Returns null unless the text is the encoding of <paramref name="length"/> bytes with this prefix.</summary>
    public static byte[]? Decode(string prefix, string text, int length)
    {
        var digits = text.Skip(prefix.Length + 1).Select(static letter => (byte)(Alphabet.IndexOf(letter) & 31));
        byte[] data = [.. Regroup(digits, fromBits: 5, toBits: 8).Take(length)];

        // Encoding the result again checks the prefix, the alphabet, the padding and the checksum.
        return data.Length == length && Encode(prefix, data) == text ? data : null;
    }

    /// <summary>Cuts a sequence of bits into groups of another width, and fills the last group with zeros.</summary>
    private static List<byte> Regroup(IEnumerable<byte> values, int fromBits, int toBits)
    {
        List<byte> groups = [];
        var (pending, count, mask) = (0, 0, (1 << toBits) - 1);
        foreach (var value in values)
        {
            pending = (pending << fromBits) | value;
            for (count += fromBits; count >= toBits; count -= toBits)
                groups.Add((byte)((pending >> (count - toBits)) & mask));
        }

        if (count > 0)
            groups.Add((byte)((pending << (toBits - count)) & mask));
        return groups;
    }

    private static int ComputeChecksum(string prefix, List<byte> digits)
    {
        int[] values =
            [.. prefix.Select(static c => c >> 5), 0, .. prefix.Select(static c => c & 31), .. digits, .. new int[ChecksumLength]];
        var sum = 1;
        foreach (var value in values)
        {
            var top = sum >> 25;
            sum = ((sum & 0x1ffffff) << 5) ^ value;
            for (var bit = 0; bit < Generator.Length; bit++)
                sum ^= ((top >> bit) & 1) * Generator[bit];
        }

        return sum ^ 1;
    }
}
