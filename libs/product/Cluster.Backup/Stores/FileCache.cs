using System.Security.Cryptography;
using System.Text;

namespace Cluster.Backup;

/// <summary>
/// Reads files that are named after their hash. It can keep local copies of those that every run needs, which are the index files and the
/// packs of blocks with links. Not thread-safe.
/// </summary>
internal sealed class FileCache(IBackupStore store, string? cacheDirectory)
{
    private readonly string? _folder = cacheDirectory is not null && store.IsRemote
        ? Path.Combine(cacheDirectory, FileNames.Hash(Encoding.UTF8.GetBytes(store.Location))[..16])
        : null;

    private byte[] _buffer = [];

    /// <summary>
    /// Reads a file from the store. The bytes are valid until the next read, and are cut off if no valid file is so long.
    /// </summary>
    public async Task<(ReadOnlyMemory<byte> Bytes, bool IsSound)> ReadAsync(string name, long size, CancellationToken cancellationToken)
    {
        var buffer = Reserve(size);
        var (length, hash) = await store.ReadHashedAsync(name, buffer, cancellationToken);
        return (buffer[..length], length == size && hash == FileNames.GetHash(name));
    }

    /// <summary>Does the same, but prefers a local copy, and keeps one.</summary>
    public async Task<(ReadOnlyMemory<byte> Bytes, bool IsSound)> ReadCachedAsync(
        string name, long size, CancellationToken cancellationToken)
    {
        if (_folder is not null && File.Exists(GetPath(name)))
        {
            using var file = File.OpenHandle(GetPath(name), share: FileShare.ReadWrite | FileShare.Delete);
            var (buffer, hash) = (Reserve(size), new byte[SHA256.HashSizeInBytes]);
            LocalFiles.Read(file, hash, size);
            if (LocalFiles.Read(file, buffer.Span, 0) == size && SHA256.HashData(buffer.Span).SequenceEqual(hash))
                return (buffer, true);
        }

        var read = await ReadAsync(name, size, cancellationToken);
        if (read.IsSound)
            Keep(name, read.Bytes.Span);
        return read;
    }

    /// <summary>Keeps a decrypted copy, followed by its hash. It needs no sync, because every read checks that.</summary>
    public void Keep(string name, ReadOnlySpan<byte> content)
    {
        if (_folder is null)
            return;

        try
        {
            // The mode applies only to the last folder of a path.
            LocalFiles.CreatePrivateFolder(Path.GetDirectoryName(_folder)!);
            LocalFiles.CreatePrivateFolder(_folder);
            File.WriteAllBytes(GetPath(name), content);
            File.AppendAllBytes(GetPath(name), SHA256.HashData(content));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CacheException(_folder, error);
        }
    }

    /// <summary>Deletes the copies of all other files than these.</summary>
    public void Retain(IEnumerable<StoredFile> files)
    {
        if (!Directory.Exists(_folder))
            return;
        foreach (var path in Directory.GetFiles(_folder).Except(files.Select(file => GetPath(file.Name))))
            File.Delete(path);
    }

    private string GetPath(string name) => Path.Combine(_folder!, Path.GetFileName(name));

    private Memory<byte> Reserve(long size)
    {
        var length = (int)Math.Min(size, PackFormat.MaxSize);
        if (length > _buffer.Length)
            _buffer = GC.AllocateUninitializedArray<byte>((int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)length));
        return _buffer.AsMemory(0, length);
    }
}
