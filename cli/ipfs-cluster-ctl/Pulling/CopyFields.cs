using Cluster.Ctl.Commands;
using Cluster.Ctl.Mirroring;
using Ipld;

namespace Cluster.Ctl.Pulling;

/// <summary>Encodes the values in a <see cref="ChunkStore"/>. It reads only bytes of this run, or that have passed a checksum.</summary>
internal static class CopyFields
{
    extension(BinaryWriter writer)
    {
        public void WriteCid(Cid cid) => writer.WriteCounted(cid.Bytes);

        public void WriteLink(RemoteLink link)
        {
            writer.WriteName(link.Name);
            writer.Write(link.IsTable);
            writer.WriteNode(link.Node);
        }

        public void WriteNode(RemoteNode node)
        {
            writer.WriteCid(node.Cid);
            writer.Write((byte)node.Kind);
            writer.Write7BitEncodedInt64(node.Size);
            writer.Write7BitEncodedInt(node.Mode is { } mode ? (int)mode + 1 : 0);
            writer.Write(node.Modified is not null);
            if (node.Modified is { } time)
                writer.WriteTime(time);
            writer.WriteOptionalDigest(node.Digest);
            writer.WriteCounted(node.LinkTarget);
        }

        /// <summary>Writes the record of a name; null if it has none.</summary>
        public void WriteRecord(string name, CopyRecord? record)
        {
            writer.Write(name);
            writer.Write(record is not null);
            if (record is null)
                return;
            writer.WriteCid(record.Cid);
            writer.WriteStamp(record.Stamp);
            writer.WriteDigest(record.Digest);
        }

        public void WriteStamp(FileStamp stamp)
        {
            writer.Write((byte)stamp.Kind);
            writer.Write((ushort)stamp.Mode);
            writer.Write7BitEncodedInt64(stamp.Size);
            writer.WriteTime(stamp.Modified);
            writer.WriteTime(stamp.Changed);
            writer.Write(stamp.Inode);
        }

        public void WriteOptionalDigest(UInt128? digest)
        {
            writer.Write(digest is not null);
            if (digest is not null)
                writer.WriteDigest(digest.Value);
        }

        /// <summary>A name that is not UTF-8 must not come back as another one.</summary>
        private void WriteName(string name) => writer.WriteCounted(FileNameText.ToBytes(name));

        private void WriteTime(FileTime time)
        {
            writer.Write(time.Seconds);
            writer.Write(time.Nanoseconds);
        }

        private void WriteDigest(UInt128 digest)
        {
            writer.Write((ulong)(digest >> 64));
            writer.Write((ulong)digest);
        }

        private void WriteCounted(ReadOnlySpan<byte> bytes)
        {
            writer.Write7BitEncodedInt(bytes.Length);
            writer.Write(bytes);
        }
    }

    extension(BinaryReader reader)
    {
        public Cid ReadCid() => reader.ReadCounted() is [_, ..] bytes ? Cid.FromBytes(bytes) : default;

        public RemoteLink ReadLink(NodeRoute? parent) =>
            new(FileNameText.FromBytes(reader.ReadCounted()), reader.ReadBoolean(), reader.ReadNode(parent));

        public RemoteNode ReadNode(NodeRoute? parent) => new(reader.ReadCid(), parent)
        {
            Kind = (NodeKind)reader.ReadByte(),
            Size = reader.Read7BitEncodedInt64(),
            Mode = reader.Read7BitEncodedInt() is > 0 and var mode ? (uint)mode - 1 : null,
            Modified = reader.ReadBoolean() ? reader.ReadTime() : null,
            Digest = reader.ReadOptionalDigest(),
            LinkTarget = reader.ReadCounted(),
        };

        public (string Name, CopyRecord? Record) ReadRecord() =>
            (reader.ReadString(), reader.ReadBoolean() ? new(reader.ReadCid(), reader.ReadStamp(), reader.ReadDigest()) : null);

        public FileStamp ReadStamp() => new(
            (FileKind)reader.ReadByte(), reader.ReadUInt16(), reader.Read7BitEncodedInt64(), reader.ReadTime(), reader.ReadTime(),
            reader.ReadUInt64());

        public UInt128? ReadOptionalDigest() => reader.ReadBoolean() ? reader.ReadDigest() : null;

        private FileTime ReadTime() => new(reader.ReadInt64(), reader.ReadUInt32());

        private UInt128 ReadDigest() => new(reader.ReadUInt64(), reader.ReadUInt64());

        private byte[] ReadCounted() => reader.ReadBytes(reader.Read7BitEncodedInt());
    }
}
