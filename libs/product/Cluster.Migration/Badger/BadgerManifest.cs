using System.Buffers.Binary;

namespace Cluster.Migration.Badger;

/// <summary>A table of the database.</summary>
/// <param name="Number">Number in the file name.</param>
/// <param name="Level">Tables of level 0 may overlap, those of another level do not.</param>
/// <param name="Sha256">Digest of the file; only in old versions.</param>
/// <param name="Compression">0: none; 1: Snappy; 2: Zstandard.</param>
internal sealed record BadgerTableDescription(ulong Number, int Level, byte[]? Sha256, ulong Compression);

/// <summary>The list of tables: sets of changes, each with its length and checksum.</summary>
internal sealed class BadgerManifest
{
    private readonly Dictionary<ulong, BadgerTableDescription> _tables = [];

    private BadgerManifest(bool isVersion3) => IsVersion3 = isVersion3;

    /// <summary>Whether the database is of Badger 3, and not of Badger 1.6.</summary>
    public bool IsVersion3 { get; }

    public IReadOnlyCollection<BadgerTableDescription> Tables => _tables.Values;

    public static BadgerManifest Read(ReadOnlySpan<byte> file)
    {
        if (file.Length < 8 || !file.StartsWith("Bdgr"u8))
            throw new UnreadableDataException("the manifest has an invalid beginning");
        var version = BinaryPrimitives.ReadUInt32BigEndian(file[4..]);
        var manifest = new BadgerManifest(version switch
        {
            4 => false,
            8 => true,
            _ => throw new UnreadableDataException($"the manifest has the unknown version {version}"),
        });
        for (file = file[8..]; file.Length > 0;)
        {
            // An incomplete end may name tables that exist.
            if (file.Length < 8 || BinaryPrimitives.ReadUInt32BigEndian(file) > file.Length - 8)
                throw new UnreadableDataException("the manifest is incomplete");
            var set = file.Slice(8, BinaryPrimitives.ReadInt32BigEndian(file));
            if (Checksum.Crc32C(set) != BinaryPrimitives.ReadUInt32BigEndian(file[4..]))
                throw new UnreadableDataException("the manifest is damaged");
            for (var reader = new SpanReader(set); !reader.IsAtEnd;)
            {
                if (reader.Varint() != 10)
                    throw new UnreadableDataException("the manifest has an unknown entry");
                manifest.Apply(reader.Bytes());
            }

            file = file[(8 + set.Length)..];
        }

        return manifest;
    }

    private void Apply(ReadOnlySpan<byte> change)
    {
        ulong number = 0, operation = 0, level = 0, key = 0, compression = 0;
        byte[]? digest = null;
        for (var reader = new SpanReader(change); !reader.IsAtEnd;)
        {
            switch (reader.Varint())
            {
                case 1 << 3:
                    number = reader.Varint();
                    break;
                case 2 << 3:
                    operation = reader.Varint();
                    break;
                case 3 << 3:
                    level = reader.Varint();
                    break;
                case 4 << 3:
                    key = reader.Varint();
                    break;
                case (4 << 3) | 2:
                    digest = reader.Bytes().ToArray();
                    break;
                case 5 << 3:
                    reader.Varint();
                    break;
                case 6 << 3:
                    compression = reader.Varint();
                    break;
                default:
                    throw new UnreadableDataException("the manifest has an unknown entry");
            }
        }

        if (key != 0)
            throw new UnreadableDataException("the data is encrypted");
        if (level > 63 || operation > 1 || (operation == 0 ? !_tables.TryAdd(number, new(number, (int)level, digest, compression)) : !_tables.Remove(number)))
            throw new UnreadableDataException("the manifest contradicts itself");
    }
}
