using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Ctl.Mirroring;

/// <summary>
/// A file that remembers a stored tree with the stamps of the local files. It is read one directory at a time, so its size needs no
/// memory. Losing it costs only time, so a file that is damaged or has another format counts as none. Not thread-safe.
/// </summary>
/// <remarks>The records of the directories are followed by one that has only the root, its length, a CRC-32C and the format.</remarks>
internal sealed class TreeCache : IDisposable
{
    public const uint Format = 0x33_45_52_54;
    public const int TrailerBytes = 12;

    private const int BufferBytes = 64 << 10;

    private readonly SafeFileHandle _file;

    private TreeCache(SafeFileHandle file, long length, int rootLength)
    {
        _file = file;
        Root = List(new(0, length, rootLength))[0];
    }

    public CachedEntry Root { get; }

    /// <summary>Returns the directory of all caches; null if the environment names no home.</summary>
    public static string? GetDirectory(IReadOnlyDictionary<string, string> environment)
    {
        var parent = OperatingSystem.IsWindows() ? Get("LOCALAPPDATA") : Get("XDG_CACHE_HOME") ?? Get("HOME", ".cache");
        return parent is null ? null : Path.GetFullPath(Path.Join(parent, CtlProgram.Name, "trees"));

        string? Get(string name, string below = "") =>
            environment.GetValueOrDefault(name) is { Length: > 0 } path ? Path.Join(path, below) : null;
    }

    /// <summary>Returns the file for a local directory and its place in the cluster; null if the environment names no home.</summary>
    public static string? GetPath(IReadOnlyDictionary<string, string> environment, string purpose, string directory, string target) =>
        GetDirectory(environment) is { } caches ? Path.Join(caches, $"{purpose}-{CreateKey(directory, target)}") : null;

    /// <summary>Returns 32 hexadecimal digits that identify some texts.</summary>
    public static string CreateKey(params IEnumerable<string> parts) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', parts))), 0, 16);

    /// <summary>Returns the cache; null if there is none that can be used.</summary>
    public static TreeCache? Open(string? path)
    {
        if (!File.Exists(path))
            return null;
        SafeFileHandle? file = null;
        TreeCache? cache = null;
        try
        {
            file = File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.Read | FileShare.Delete);
            var length = RandomAccess.GetLength(file) - TrailerBytes;
            Span<byte> trailer = stackalloc byte[TrailerBytes];
            if (length > 0 && RandomAccess.Read(file, trailer, length) == TrailerBytes
                && BinaryPrimitives.ReadUInt32LittleEndian(trailer[8..]) == Format
                && BinaryPrimitives.ReadUInt32LittleEndian(trailer[4..]) == ComputeChecksum(file, length + sizeof(int)))
            {
                cache = new(file, length, BinaryPrimitives.ReadInt32LittleEndian(trailer));
            }

            return cache;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The files are then read instead.
            return null;
        }
        finally
        {
            if (cache is null)
                file?.Dispose();
        }
    }

    /// <summary>Continues a CRC-32C over further bytes.</summary>
    public static uint AddToChecksum(uint checksum, ReadOnlySpan<byte> bytes)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(bytes);
        foreach (var word in words)
            checksum = BitOperations.Crc32C(checksum, word);
        foreach (var rest in bytes[(words.Length * sizeof(ulong))..])
            checksum = BitOperations.Crc32C(checksum, rest);
        return checksum;
    }

    /// <exception cref="IOException">The file ends before the buffer is full.</exception>
    public static void ReadExactly(SafeFileHandle file, Span<byte> buffer, long offset)
    {
        for (var filled = 0; filled < buffer.Length;)
        {
            var read = RandomAccess.Read(file, buffer[filled..], offset + filled);
            filled += read > 0 ? read : throw new EndOfStreamException();
        }
    }

    /// <summary>Returns the entries of a directory, in the ordinal order of their names.</summary>
    public CachedEntry[] List(Subtree directory)
    {
        var record = new byte[directory.RecordLength];
        Read(directory.Start + directory.Length - record.Length, record);
        return TreeRecordCodec.Read(record, directory.Start);
    }

    public void Read(long offset, Span<byte> buffer) => ReadExactly(_file, buffer, offset);

    public void Dispose() => _file.Dispose();

    /// <summary>Returns the CRC-32C of the start of a file.</summary>
    public static uint ComputeChecksum(SafeFileHandle file, long length)
    {
        var buffer = new byte[BufferBytes];
        var checksum = Format;
        for (long offset = 0; offset < length; offset += buffer.Length)
        {
            var part = buffer.AsSpan(0, (int)Math.Min(buffer.Length, length - offset));
            ReadExactly(file, part, offset);
            checksum = AddToChecksum(checksum, part);
        }

        return checksum;
    }
}
