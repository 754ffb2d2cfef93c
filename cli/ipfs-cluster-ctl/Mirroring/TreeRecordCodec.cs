using System.Text;
using Cluster.Ctl.Commands;
using Ipld;

namespace Cluster.Ctl.Mirroring;

/// <summary>Encodes the entries of one directory. Places are stored as lengths only, so a subtree can be copied as it is.</summary>
internal static class TreeRecordCodec
{
    public static void Write(BinaryWriter output, IReadOnlyCollection<CachedEntry> entries)
    {
        output.Write7BitEncodedInt(entries.Count);
        foreach (var entry in entries)
        {
            output.Write(entry.Name);
            output.Write((byte)entry.Kind);
            WriteBytes(output, entry.Link.Cid.Bytes);
            output.Write7BitEncodedInt64((long)entry.Link.Size);
            WriteBytes(output, entry.Fingerprints);
            output.Write7BitEncodedInt(entry.ForeignPaths.Length);
            foreach (var path in entry.ForeignPaths)
                output.Write(path);
            output.Write(entry.Stamp is not null);
            if (entry.Stamp is { } stamp)
                WriteStamp(output, stamp);
            output.Write7BitEncodedInt64(entry.Subtree?.Length ?? 0);
            if (entry.Subtree is { } subtree)
                output.Write7BitEncodedInt(subtree.RecordLength);
        }
    }

    /// <summary>Decodes a record that has passed the checksum of its file.</summary>
    /// <param name="record">The record.</param>
    /// <param name="start">The offset at which the subtree of its first directory begins.</param>
    public static CachedEntry[] Read(byte[] record, long start)
    {
        using var input = new BinaryReader(new MemoryStream(record, writable: false), Encoding.UTF8);
        var entries = new CachedEntry[input.Read7BitEncodedInt()];
        for (var index = 0; index < entries.Length; index++)
        {
            var name = input.ReadString();
            var kind = (FileKind)input.ReadByte();
            var cidLength = input.Read7BitEncodedInt();
            var cid = Cid.FromBytes(record.AsSpan((int)input.BaseStream.Position, cidLength));
            input.BaseStream.Position += cidLength;
            entries[index] = new(name, kind, new(cid, (ulong)input.Read7BitEncodedInt64()))
            {
                Fingerprints = input.ReadBytes(input.Read7BitEncodedInt()),
                ForeignPaths = ReadTexts(input),
                Stamp = input.ReadBoolean() ? ReadStamp(input, kind) : null,
                Subtree = input.Read7BitEncodedInt64() is > 0 and var length ? new(start, length, input.Read7BitEncodedInt()) : null,
            };
            start += entries[index].Subtree?.Length ?? 0;
        }

        return entries;
    }

    private static void WriteBytes(BinaryWriter output, ReadOnlySpan<byte> bytes)
    {
        output.Write7BitEncodedInt(bytes.Length);
        output.Write(bytes);
    }

    private static void WriteStamp(BinaryWriter output, FileStamp stamp)
    {
        output.Write((ushort)stamp.Mode);
        output.Write(stamp.Size);
        output.Write(stamp.Modified.Seconds);
        output.Write(stamp.Modified.Nanoseconds);
        output.Write(stamp.Changed.Seconds);
        output.Write(stamp.Changed.Nanoseconds);
        output.Write(stamp.Inode);
    }

    private static string[] ReadTexts(BinaryReader input)
    {
        var texts = input.Read7BitEncodedInt() is > 0 and var count ? new string[count] : [];
        for (var index = 0; index < texts.Length; index++)
            texts[index] = input.ReadString();
        return texts;
    }

    private static FileStamp ReadStamp(BinaryReader input, FileKind kind) =>
        new(kind, input.ReadUInt16(), input.ReadInt64(), ReadTime(input), ReadTime(input), input.ReadUInt64());

    private static FileTime ReadTime(BinaryReader input) => new(input.ReadInt64(), input.ReadUInt32());
}
