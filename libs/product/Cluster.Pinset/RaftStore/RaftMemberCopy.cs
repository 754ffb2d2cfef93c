using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Cluster.Pinset.RaftStore;

/// <summary>
/// A copy of the list of members, with a checksum. The Raft library's file has none, and a peer with a wrong list would count wrong
/// majorities or found a cluster of its own.
/// </summary>
public static class RaftMemberCopy
{
    /// <summary>The list begins with the index of the entry that made it.</summary>
    private const int VersionBytes = sizeof(long);

    /// <summary>Copies the list, if there is one. Call it after each change.</summary>
    public static void Save(RaftDataFolder folder)
    {
        if (Read(folder.Members) is { Length: > VersionBytes } members)
            Write(GetPath(folder), [.. SHA256.HashData(members), .. members]);
    }

    /// <summary>Restores a damaged or lost list from its copy; returns whether it did.</summary>
    public static bool TryRestore(RaftDataFolder folder)
    {
        var stored = Read(GetPath(folder)).AsSpan();
        if (stored.Length <= SHA256.HashSizeInBytes + VersionBytes)
            return false;
        var copy = stored[SHA256.HashSizeInBytes..];
        var members = Read(folder.Members).AsSpan();
        if (!stored.StartsWith(SHA256.HashData(copy)) || members.SequenceEqual(copy) || IsLater(members, copy))
            return false;
        Write(folder.Members, copy);
        return true;
    }

    /// <summary>Returns whether the list changed just before a kill, or under a release that makes no copy.</summary>
    private static bool IsLater(ReadOnlySpan<byte> members, ReadOnlySpan<byte> copy) =>
        members.Length > VersionBytes
        && BinaryPrimitives.ReadInt64LittleEndian(members) > BinaryPrimitives.ReadInt64LittleEndian(copy)
        && !members[VersionBytes..].SequenceEqual(copy[VersionBytes..]);

    private static string GetPath(RaftDataFolder folder) => folder.Members + ".copy";

    private static byte[] Read(string path) => File.Exists(path) ? File.ReadAllBytes(path) : [];

    private static void Write(string path, ReadOnlySpan<byte> bytes)
    {
        using var file = File.Create(path);
        file.Write(bytes);
        file.Flush(flushToDisk: true);
    }
}
