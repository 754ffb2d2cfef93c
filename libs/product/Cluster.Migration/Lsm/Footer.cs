using System.Buffers.Binary;

namespace Cluster.Migration.Lsm;

/// <summary>The end of a table: its format and the first blocks to read.</summary>
internal readonly record struct Footer(TableFormat Format, BlockHandle SpecialBlocks, BlockHandle Index)
{
    public const int MaxLength = 61;

    private const int LevelDbLength = 48;
    private const int RocksDbLength = 53;
    private const ulong LevelDbMagic = 0xdb4775248b80fb57;
    private const ulong RocksDbMagic = 0x88e241b785f4cff7;
    private const ulong PebbleMagic = 0xb3aa9ff0b3aa9ff0;

    /// <summary>Reads a footer.</summary>
    /// <param name="end">The last bytes of the file, up to <see cref="MaxLength"/>.</param>
    public static Footer Read(ReadOnlySpan<byte> end)
    {
        if (end.Length < LevelDbLength)
            throw new UnreadableDataException("a table is too short");
        var format = ReadFormat(end);
        var length = format switch
        {
            TableFormat.LevelDb => LevelDbLength,
            TableFormat.Pebble6 => RocksDbLength + 4,
            TableFormat.Pebble7 => RocksDbLength + 8,
            _ => RocksDbLength,
        };
        if (end.Length < length)
            throw new UnreadableDataException("a table is too short");
        var footer = end[^length..];
        if (format >= TableFormat.Pebble6
            && Checksum.Compute(footer[..^16], footer[^12..]) != BinaryPrimitives.ReadUInt32LittleEndian(footer[^16..]))
            throw new UnreadableDataException("the end of a table is damaged");
        if (format != TableFormat.LevelDb)
        {
            if (footer[0] != 1)
                throw new UnreadableDataException($"a table has the unknown kind of checksum {footer[0]}");
            footer = footer[1..];
        }

        var reader = new SpanReader(footer);
        return new Footer(format, BlockHandle.Read(ref reader), BlockHandle.Read(ref reader));
    }

    private static TableFormat ReadFormat(ReadOnlySpan<byte> end)
    {
        var magic = BinaryPrimitives.ReadUInt64LittleEndian(end[^8..]);
        var version = BinaryPrimitives.ReadUInt32LittleEndian(end[^12..]);
        return magic switch
        {
            LevelDbMagic => TableFormat.LevelDb,
            RocksDbMagic when version == 2 => TableFormat.RocksDb,
            PebbleMagic when version is >= 1 and <= 7 => TableFormat.Pebble1 + (int)(version - 1),
            LevelDbMagic or RocksDbMagic or PebbleMagic => throw new UnreadableDataException($"a table has the unknown format {version}"),
            _ => throw new UnreadableDataException("a table has an invalid end"),
        };
    }
}
