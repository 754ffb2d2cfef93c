using Cluster.Ctl.Mirroring;

namespace Cluster.Ctl.Pulling;

/// <summary>The index of the file of a <see cref="CopyState"/>.</summary>
/// <param name="Listings">The listings, each after those that it links, so that the last is the top.</param>
/// <param name="Directories">The local directories by their paths.</param>
internal sealed record SavedCopy(List<Listing> Listings, Dictionary<string, DirectoryRecords> Directories);

/// <summary>
/// Reads and writes the file of a <see cref="CopyState"/>. It has the number of its format, the listings, the records of each directory,
/// and a CRC-32C of all that. Reading it only notes where the links and the records are.
/// </summary>
internal static class CopyStateCodec
{
    private const int Format = 2;
    private const int BufferBytes = 64 << 10;

    /// <summary>Returns the open file with its index; null if it is missing, unreadable, damaged or of another format.</summary>
    public static (FileStream File, SavedCopy Index)? Open(string path)
    {
        FileStream? file = null;
        SavedCopy? index = null;
        try
        {
            file = new(path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete, BufferBytes);
            index = Read(file);
            return index is null ? null : (file, index);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
        finally
        {
            if (index is null)
                file?.Dispose();
        }
    }

    /// <summary>Writes a file and syncs it.</summary>
    public static void Write(string path, ChunkStore store, Listing top, Dictionary<string, DirectoryRecords> directories)
    {
        using var file = new FileStream(path, FileMode.Create, FileAccess.ReadWrite, FileShare.None, BufferBytes);
        using var writer = new BinaryWriter(file);
        writer.Write(Format);
        WriteListing(writer, store, top, []);
        writer.Write(false);
        writer.Write(directories.Count);
        foreach (var (name, directory) in directories)
        {
            writer.Write(name);
            writer.Write7BitEncodedInt(directory.Mode is { } mode ? (int)mode + 1 : 0);
            WriteChunk(writer, directory.Encode(store));
        }

        file.Flush();
        writer.Write(TreeCache.ComputeChecksum(file.SafeFileHandle, file.Length));
        file.Flush(flushToDisk: true);
    }

    private static SavedCopy? Read(FileStream file)
    {
        using var reader = new BinaryReader(file, System.Text.Encoding.UTF8, leaveOpen: true);
        var length = file.Length - sizeof(uint);
        if (length <= sizeof(int) || reader.ReadInt32() != Format)
            return null;
        file.Position = length;
        if (reader.ReadUInt32() != TreeCache.ComputeChecksum(file.SafeFileHandle, length))
            return null;
        file.Position = sizeof(int);
        List<Listing> listings = [];
        while (reader.ReadBoolean())
            listings.Add(ReadListing(reader, listings));
        var count = reader.ReadInt32();
        var directories = new Dictionary<string, DirectoryRecords>(count);
        for (; count > 0; count--)
        {
            directories[reader.ReadString()] = new()
            {
                Mode = reader.Read7BitEncodedInt() is > 0 and var mode ? (uint)mode - 1 : null,
                Saved = SkipChunk(reader),
            };
        }

        return new(listings, directories);
    }

    /// <summary>Writes a listing unless it has been written, and returns its number.</summary>
    private static int WriteListing(BinaryWriter writer, ChunkStore store, Listing listing, Dictionary<Listing, int> numbers)
    {
        if (numbers.TryGetValue(listing, out var number))
            return number;
        var below = Array.ConvertAll(listing.Below, each => WriteListing(writer, store, each, numbers));
        writer.Write(true);
        writer.WriteCid(listing.Cid);
        writer.Write(listing.HasGaps);
        writer.Write7BitEncodedInt(listing.LinkCount);
        WriteChunk(writer, store.Read(listing.Links));
        writer.Write7BitEncodedInt(below.Length);
        foreach (var each in below)
            writer.Write7BitEncodedInt(each);
        return numbers[listing] = numbers.Count;
    }

    private static Listing ReadListing(BinaryReader reader, List<Listing> earlier)
    {
        var listing = new Listing(reader.ReadCid())
        {
            HasGaps = reader.ReadBoolean(),
            LinkCount = reader.Read7BitEncodedInt(),
            Links = SkipChunk(reader),
            Below = reader.Read7BitEncodedInt() is > 0 and var count ? new Listing[count] : [],
        };
        for (var index = 0; index < listing.Below.Length; index++)
            listing.Below[index] = earlier[reader.Read7BitEncodedInt()];
        return listing;
    }

    private static void WriteChunk(BinaryWriter writer, byte[] bytes)
    {
        writer.Write7BitEncodedInt(bytes.Length);
        writer.Write(bytes);
    }

    private static Chunk SkipChunk(BinaryReader reader)
    {
        var length = reader.Read7BitEncodedInt();
        return new(reader.BaseStream.Seek(length, SeekOrigin.Current) - length, length);
    }
}
