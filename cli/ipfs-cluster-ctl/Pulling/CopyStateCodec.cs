using System.Security.Cryptography;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>The content of the file of a <see cref="CopyState"/>.</summary>
internal sealed record SavedCopy(Cid Root, Dictionary<Cid, RemoteNode> Nodes, Dictionary<string, Dictionary<string, CopyRecord>> Records);

/// <summary>
/// Reads and writes the file of a <see cref="CopyState"/>. It has the number of its format, the nodes with each after those that it links,
/// the records, and the SHA-256 of all that. It is streamed, because it takes about 200 bytes for each file of the copy.
/// </summary>
internal static class CopyStateCodec
{
    private const int Format = 1;
    private const int BufferBytes = 64 << 10;

    /// <summary>Returns null if the file is missing, unreadable, damaged or of another format.</summary>
    public static SavedCopy? Read(string path)
    {
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, BufferBytes);
            return Read(file);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <inheritdoc cref="Read(string)"/>
    public static SavedCopy? Read(Stream file)
    {
        using var reader = new BinaryReader(file, System.Text.Encoding.UTF8, leaveOpen: true);
        if (file.Length <= sizeof(int) + SHA256.HashSizeInBytes
            || !Hash(file, file.Length - SHA256.HashSizeInBytes).AsSpan().SequenceEqual(reader.ReadBytes(SHA256.HashSizeInBytes)))
        {
            return null;
        }

        file.Position = 0;
        if (reader.ReadInt32() != Format)
            return null;
        List<RemoteNode> nodes = [];
        while (reader.ReadBoolean())
            nodes.Add(ReadNode(reader, nodes));
        Dictionary<string, Dictionary<string, CopyRecord>> directories = [];
        for (var left = reader.ReadInt32(); left > 0; left--)
        {
            var path = reader.ReadString();
            var count = reader.ReadInt32();
            var records = directories[path] = new(count);
            for (; count > 0; count--)
                records[reader.ReadString()] = new(ReadCid(reader), ReadStamp(reader), ReadDigest(reader));
        }

        return new(nodes[^1].Cid, nodes.ToDictionary(static node => node.Cid), directories);
    }

    /// <summary>Replaces the file in one step.</summary>
    public static void Write(string path, RemoteNode root, Dictionary<string, Dictionary<string, CopyRecord>> directories)
    {
        var temporary = $"{path}.new";
        using (var file = new FileStream(temporary, FileMode.Create, FileAccess.ReadWrite, FileShare.None, BufferBytes))
        {
            Write(file, root, directories);
            file.Flush(flushToDisk: true);
        }

        File.Move(temporary, path, overwrite: true);
    }

    public static void Write(Stream file, RemoteNode root, Dictionary<string, Dictionary<string, CopyRecord>> directories)
    {
        using var writer = new BinaryWriter(file, System.Text.Encoding.UTF8, leaveOpen: true);
        writer.Write(Format);
        WriteNode(writer, root, []);
        writer.Write(false);
        writer.Write(directories.Count);
        foreach (var (path, records) in directories)
        {
            writer.Write(path);
            writer.Write(records.Count);
            foreach (var (name, record) in records)
            {
                writer.Write(name);
                WriteBytes(writer, record.Cid.Bytes);
                WriteStamp(writer, record.Stamp);
                WriteDigest(writer, record.Digest);
            }
        }

        writer.Write(Hash(file, file.Length));
    }

    /// <summary>Hashes the start of a file, and leaves the position after it.</summary>
    private static byte[] Hash(Stream file, long length)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[BufferBytes];
        for (file.Position = 0; length > 0; length -= BufferBytes)
        {
            var part = buffer.AsSpan(0, (int)Math.Min(length, BufferBytes));
            file.ReadExactly(part);
            hash.AppendData(part);
        }

        return hash.GetHashAndReset();
    }

    /// <summary>Writes a node unless it has been written, and returns its number.</summary>
    private static int WriteNode(BinaryWriter writer, RemoteNode node, Dictionary<RemoteNode, int> numbers)
    {
        if (numbers.TryGetValue(node, out var number))
            return number;
        var linked = node.Links.Length == 0 ? [] : new int[node.Links.Length];
        for (var index = 0; index < linked.Length; index++)
            linked[index] = WriteNode(writer, node.Links[index].Node, numbers);
        writer.Write(true);
        WriteBytes(writer, node.Cid.Bytes);
        writer.Write((byte)node.Kind);
        writer.Write7BitEncodedInt64(node.Size);
        writer.Write7BitEncodedInt(node.Mode is { } mode ? (int)mode + 1 : 0);
        writer.Write(node.Modified is not null);
        if (node.Modified is { } time)
            WriteTime(writer, time);
        writer.Write(node.Digest is not null);
        if (node.Digest is { } digest)
            WriteDigest(writer, digest);
        WriteBytes(writer, node.LinkTarget);
        writer.Write7BitEncodedInt(linked.Length);
        for (var index = 0; index < linked.Length; index++)
        {
            // A name that is not UTF-8 must not come back as another one.
            writer.Write(node.Links[index].Name is not null);
            WriteBytes(writer, FileNameText.ToBytes(node.Links[index].Name ?? ""));
            writer.Write7BitEncodedInt(linked[index]);
        }

        return numbers[node] = numbers.Count;
    }

    private static RemoteNode ReadNode(BinaryReader reader, List<RemoteNode> earlier)
    {
        var node = new RemoteNode(ReadCid(reader))
        {
            Kind = (NodeKind)reader.ReadByte(),
            Size = reader.Read7BitEncodedInt64(),
            Mode = reader.Read7BitEncodedInt() is > 0 and var mode ? (uint)mode - 1 : null,
            Modified = reader.ReadBoolean() ? ReadTime(reader) : null,
            Digest = reader.ReadBoolean() ? ReadDigest(reader) : null,
            LinkTarget = ReadBytes(reader),
        };
        if (reader.Read7BitEncodedInt() is > 0 and var count)
            node.Links = new (string?, RemoteNode)[count];
        for (var index = 0; index < node.Links.Length; index++)
        {
            var hasName = reader.ReadBoolean();
            var name = FileNameText.FromBytes(ReadBytes(reader));
            node.Links[index] = (hasName ? name : null, earlier[reader.Read7BitEncodedInt()]);
        }

        return node;
    }

    private static void WriteStamp(BinaryWriter writer, FileStamp stamp)
    {
        writer.Write((byte)stamp.Kind);
        writer.Write((ushort)stamp.Mode);
        writer.Write7BitEncodedInt64(stamp.Size);
        WriteTime(writer, stamp.Modified);
        WriteTime(writer, stamp.Changed);
        writer.Write(stamp.Inode);
    }

    private static FileStamp ReadStamp(BinaryReader reader) => new(
        (FileKind)reader.ReadByte(), reader.ReadUInt16(), reader.Read7BitEncodedInt64(), ReadTime(reader), ReadTime(reader),
        reader.ReadUInt64());

    private static void WriteTime(BinaryWriter writer, FileTime time)
    {
        writer.Write(time.Seconds);
        writer.Write(time.Nanoseconds);
    }

    private static FileTime ReadTime(BinaryReader reader) => new(reader.ReadInt64(), reader.ReadUInt32());

    private static void WriteDigest(BinaryWriter writer, UInt128 digest)
    {
        writer.Write((ulong)(digest >> 64));
        writer.Write((ulong)digest);
    }

    private static UInt128 ReadDigest(BinaryReader reader) => new(reader.ReadUInt64(), reader.ReadUInt64());

    private static void WriteBytes(BinaryWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.Write7BitEncodedInt(bytes.Length);
        writer.Write(bytes);
    }

    private static byte[] ReadBytes(BinaryReader reader) => reader.ReadBytes(reader.Read7BitEncodedInt());

    private static Cid ReadCid(BinaryReader reader) => ReadBytes(reader) is [_, ..] bytes ? Cid.FromBytes(bytes) : default;
}
