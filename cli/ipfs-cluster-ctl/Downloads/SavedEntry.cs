using System.Buffers.Binary;
using System.Formats.Tar;
using System.Numerics;
using Ipld;

namespace Cluster.Ctl.Downloads;

/// <summary>A file, directory or link that a download has begun to save.</summary>
/// <param name="Source">Its path in the content, with a slash before each name; empty for the top entry.</param>
/// <param name="Place">Its path on the disk, below the target.</param>
/// <param name="Type">Its kind.</param>
/// <param name="Mode">The mode that it gets at the end.</param>
/// <param name="Time">The time that it gets at the end.</param>
/// <param name="Length">The bytes of the whole file.</param>
internal sealed record SavedEntry(string Source, string Place, TarEntryType Type, UnixFileMode Mode, DateTime Time, long Length)
{
    /// <summary>The last name of <see cref="Source"/>.</summary>
    public string Name => Source[(Source.LastIndexOf('/') + 1)..];

    /// <summary>The number and the CRC-32C of the written bytes. They show whether a power cut or a user has changed the file.</summary>
    public (long Bytes, uint Checksum) Written { get; set; }

    /// <summary>Returns <see cref="Written"/> for the same bytes followed by more.</summary>
    public static (long Bytes, uint Checksum) Extend((long Bytes, uint Checksum) before, ReadOnlySpan<byte> data)
    {
        var (bytes, checksum) = (before.Bytes + data.Length, before.Checksum);
        for (; data.Length >= sizeof(ulong); data = data[sizeof(ulong)..])
            checksum = BitOperations.Crc32C(checksum, BinaryPrimitives.ReadUInt64LittleEndian(data));
        foreach (var value in data)
            checksum = BitOperations.Crc32C(checksum, value);
        return (bytes, checksum);
    }

    public static SavedEntry ReadFrom(BinaryReader reader) => new(
        FileNameText.FromBytes(reader.ReadBytes(reader.ReadInt32())),
        reader.ReadString(),
        (TarEntryType)reader.ReadByte(),
        (UnixFileMode)reader.ReadInt32(),
        new(reader.ReadInt64(), DateTimeKind.Utc),
        reader.ReadInt64())
    {
        Written = (reader.ReadInt64(), reader.ReadUInt32()),
    };

    public void WriteTo(BinaryWriter writer)
    {
        var source = FileNameText.ToBytes(Source);
        writer.Write(source.Length);
        writer.Write(source);
        writer.Write(Place);
        writer.Write((byte)Type);
        writer.Write((int)Mode);
        writer.Write(Time.Ticks);
        writer.Write(Length);
        writer.Write(Written.Bytes);
        writer.Write(Written.Checksum);
    }
}
