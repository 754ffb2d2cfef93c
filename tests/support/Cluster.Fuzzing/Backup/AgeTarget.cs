using System.Text;
using Cluster.Backup;

namespace Cluster.Fuzzing.BackupTargets;

/// <summary>An encrypted file of a backup, and its key file.</summary>
public static class AgeTarget
{
    /// <summary>The key for which the samples are encrypted. All its bytes are 0x42.</summary>
    public static AgeKey Key { get; } =
        AgeKey.ParseFile(Encoding.ASCII.GetBytes(Bech32.Encode("age-secret-key-", [.. Enumerable.Repeat((byte)0x42, AgeKey.Size)])))[0];

    /// <summary>Decrypts a file. If it is accepted whole, reading it as a range must give the same bytes.</summary>
    public static void Fuzz(ReadOnlySpan<byte> input)
    {
        try
        {
            if (AgeFile.Open(Key, input) is not { } file)
                return;
            var range = new byte[input.Length];
            var (length, isDamaged) = file.Read(0, input[AgeFile.PreambleSize..], range);
            Check.That(range.AsSpan(0, length).SequenceEqual(AgeFile.Decrypt(Key, input)) && !isDamaged, "a range differs from the file");
        }
        catch (InvalidDataException)
        {
            // This is the documented way to reject a file.
        }
    }

    /// <summary>Reads a key file, whose key must survive another round.</summary>
    public static void FuzzKey(ReadOnlySpan<byte> input)
    {
        AgeKey key;
        try
        {
            key = AgeKey.ParseFile(input)[0];
        }
        catch (FormatException)
        {
            return;
        }

        Check.That(AgeKey.ParseFile(Encoding.UTF8.GetBytes(key.ToFileText(default)))[0].Recipient == key.Recipient, "a key is not stable");
    }
}
