using System.Buffers.Binary;
using System.Globalization;
using System.Text;

namespace Cluster.Migration.Badger;

/// <summary>Reads entries of a value log or of a log of changes; both have the same form.</summary>
internal static class BadgerLog
{
    /// <summary>Bytes at the beginning of a file of version 3: number of the key, random bytes.</summary>
    public const int HeaderSize = 20;

    private const int MaxKeyBytes = 1 << 16;

    /// <summary>Reads an entry and verifies its checksum.</summary>
    /// <param name="bytes">The log from the entry on.</param>
    /// <param name="isVersion3">The version of the database.</param>
    /// <param name="length">Length of the entry.</param>
    /// <returns>Null if there is no valid entry.</returns>
    public static (ReadOnlyMemory<byte> Key, BadgerValue Value)? ReadEntry(ReadOnlyMemory<byte> bytes, bool isVersion3, out int length)
    {
        length = 0;
        try
        {
            var reader = new SpanReader(bytes.Span);
            byte flags;
            ulong keyLength, valueLength, end;
            if (isVersion3)
            {
                flags = reader.Byte();
                reader.Byte();
                (keyLength, valueLength, end) = (reader.Varint(), reader.Varint(), reader.Varint());
            }
            else
            {
                keyLength = BinaryPrimitives.ReadUInt32BigEndian(reader.Take(4));
                valueLength = BinaryPrimitives.ReadUInt32BigEndian(reader.Take(4));
                end = BinaryPrimitives.ReadUInt64BigEndian(reader.Take(8));
                flags = reader.Byte();
                reader.Byte();
            }

            if (keyLength > MaxKeyBytes)
                return null;
            var start = bytes.Length - reader.Rest.Length;
            reader.Take(keyLength);
            reader.Take(valueLength);
            var covered = bytes.Length - reader.Rest.Length;
            if (Checksum.Crc32C(bytes.Span[..covered]) != BinaryPrimitives.ReadUInt32BigEndian(reader.Take(4)))
                return null;
            length = covered + 4;
            return (bytes.Slice(start, (int)keyLength), new BadgerValue(flags, end, bytes.Slice(start + (int)keyLength, (int)valueLength)));
        }
        catch (UnreadableDataException)
        {
            return null; // the end of the log
        }
    }

    /// <summary>Returns the entries of all complete transactions.</summary>
    /// <param name="log">The log.</param>
    /// <param name="start">Where to begin.</param>
    /// <param name="isVersion3">The version of the database.</param>
    /// <param name="mayBeTorn">Whether it is the newest log, the only one that a crash can leave incomplete.</param>
    public static IEnumerable<(byte[] Key, BadgerValue Value, int Offset, int Length)> Replay(byte[] log, int start, bool isVersion3, bool mayBeTorn)
    {
        var transaction = new List<(byte[] Key, BadgerValue Value, int Offset, int Length)>();
        var at = start;
        while (at < log.Length)
        {
            if (ReadEntry(log.AsMemory(at), isVersion3, out var length) is not { } entry || entry.Key.Length < 8)
                break;
            var version = ~BinaryPrimitives.ReadUInt64BigEndian(entry.Key.Span[^8..]);
            if ((entry.Value.Flags & BadgerValue.Transaction) != 0)
            {
                if (transaction.Count > 0 && Version(transaction[0].Key) != version)
                    break;
                transaction.Add((entry.Key.ToArray(), entry.Value, at, length));
            }
            else if ((entry.Value.Flags & BadgerValue.EndOfTransaction) != 0)
            {
                if (transaction.Count == 0
                    || Encoding.ASCII.GetString(entry.Value.Content.Span) != Version(transaction[0].Key).ToString(CultureInfo.InvariantCulture))
                    break;
                foreach (var change in transaction)
                    yield return change;
                transaction.Clear();
            }
            else
            {
                if (transaction.Count > 0)
                    break;
                yield return (entry.Key.ToArray(), entry.Value, at, length);
            }

            at += length;
        }

        // The rest of a file that was created with its full size is zero. A log without any valid entry is more than torn.
        if ((!mayBeTorn && transaction.Count > 0) || ((!mayBeTorn || at == start) && log.AsSpan(at).ContainsAnyExcept((byte)0)))
            throw new UnreadableDataException("a log is damaged");
    }

    private static ulong Version(byte[] key) => ~BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(key.Length - 8));
}
