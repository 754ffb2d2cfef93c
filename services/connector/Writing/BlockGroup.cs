using System.Buffers;
using System.Security.Cryptography;
using Cluster.Hosting.Stores;
using Grpc.Core;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Writing;

/// <summary>
/// Blocks that become durable together. Their files are written under temporary names, synced, renamed and synced again, so that no name
/// of a block appears before its bytes are safe. Only the commit may be called on a thread of the pool. Not thread-safe.
/// </summary>
internal sealed class BlockGroup(BlockFiles files) : IDisposable
{
    // A killed process leaves at most this much of its renamed files uncounted.
    private const int MaxUncountedBytes = 1 << 20;

    private readonly IBlockDisk _disk = files.Disk;
    private readonly IDiskSync _sync = files.Disk.BeginWrites();
    private readonly string _suffix = "." + RandomNumberGenerator.GetHexString(16, lowercase: true);
    private readonly HashSet<Multihash> _hashes = [];
    private readonly Queue<NewFile> _unnamed = [];
    private readonly List<string> _found = [];
    private readonly HashSet<string> _directories = [files.Folder.Root];

    private enum StoredCopy
    {
        Missing,
        Equal,
        Damaged,
    }

    /// <summary>The blocks that had no file.</summary>
    public List<Cid> Missing { get; } = [];

    /// <summary>The blocks whose files were wrong or unreadable.</summary>
    public List<Cid> Damaged { get; } = [];

    /// <summary>Writes a block under a temporary name, unless its file is there and equal.</summary>
    /// <exception cref="RpcException">The bytes are not those of the CID.</exception>
    public void Add(KuboBlock block)
    {
        var hash = block.Cid.Multihash;
        if (!Matches(hash, block.Data.Span))
            throw new RpcException(new Status(StatusCode.InvalidArgument, $"the bytes of block {block.Cid} do not match its hash"));
        if (!_hashes.Add(hash) || FindPlace(block) is not { } path)
            return;

        // It is queued first, so that a file which was written only in part is deleted too.
        var temporary = Path.Join(files.Incoming, string.Concat(Path.GetFileName(path.AsSpan()), _suffix));
        Enqueue(new(temporary, path, block.Data.Length));
        _disk.Create(temporary, block.Data.Span);
    }

    /// <summary>Takes over a temporary file of an earlier process if it is whole and needed, and deletes it if it is not.</summary>
    /// <returns>False if the file cannot be read. It stays then, because it may be the only copy of its block.</returns>
    public bool TryAdopt(string temporary)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(BlockFiles.MaxBlockBytes);
        if (!TryRead(temporary, buffer.Memory.Span, out var length))
            return false;
        var data = buffer.Memory[..(length ?? 0)];
        if (length is not null && BlockFolder.TryParseFileName(Path.GetFileNameWithoutExtension(temporary.AsSpan()), out var hash)
            && Matches(hash, data.Span) && FindPlace(new(Cid.CreateV1(Multicodec.Raw, hash), data)) is { } path)
        {
            Enqueue(new(temporary, path, data.Length));
        }
        else
        {
            _disk.Delete(temporary);
        }

        return true;
    }

    /// <summary>Makes all blocks durable under their names. Call it once: a failed sync must not be repeated.</summary>
    public async Task CommitAsync()
    {
        if (_unnamed.Count > 0)
        {
            // The temporary names must be durable too, because the recovery relies on them until the second sync.
            await SyncAsync([.. _unnamed.Select(static file => file.Temporary)], [files.Incoming, files.Folder.Root]);
            await _disk.RunAsync(RenameAll);
        }

        // Kubo or a killed writer may have renamed a found file without a sync.
        await SyncAsync(_found, _directories);
        if (Missing.Count > 0)
            files.OnAdded?.Invoke(Missing);
        Damaged.ForEach(_ => files.OnReplaced?.Invoke());
    }

    /// <summary>Deletes the temporary files. A file that has its name stays, because it is whole and others may rely on it.</summary>
    public void Discard()
    {
        foreach (var file in _unnamed)
            _disk.Delete(file.Temporary);
    }

    public void Dispose()
    {
        while (_unnamed.TryDequeue(out var file))
            files.Usage.AddIncoming(-file.Size);
        _sync.Dispose();
    }

    private static bool Matches(Multihash hash, ReadOnlySpan<byte> data)
    {
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(data, digest);
        return hash.Code == MultihashCode.Sha2_256 && hash.Digest.SequenceEqual(digest);
    }

    /// <summary>Returns the path at which a block needs a new file, or null if its file can stay.</summary>
    private string? FindPlace(KuboBlock block)
    {
        var path = files.Folder.GetPath(block.Cid.Multihash);
        _directories.Add(Path.GetDirectoryName(path)!);
        switch (Compare(path, block.Data.Span))
        {
            case StoredCopy.Equal when !files.HasSyncFailed:
                _found.Add(path);
                return null;
            case StoredCopy.Missing:
                Missing.Add(block.Cid);
                break;
            case StoredCopy.Damaged:
                Damaged.Add(block.Cid);
                break;
        }

        return path;
    }

    private StoredCopy Compare(string path, ReadOnlySpan<byte> data)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(data.Length + 1);
        var stored = buffer.Memory.Span[..(data.Length + 1)];
        return !TryRead(path, stored, out var length) ? StoredCopy.Damaged
            : length is null ? StoredCopy.Missing
            : stored[..length.Value].SequenceEqual(data) ? StoredCopy.Equal
            : StoredCopy.Damaged;
    }

    /// <summary>Returns false if the file is unreadable. A lack of memory or descriptors says nothing about it, and is thrown.</summary>
    private bool TryRead(string path, Span<byte> buffer, out int? length)
    {
        try
        {
            length = _disk.Read(path, buffer);
            return true;
        }
        catch (IOException error) when (SystemErrors.GetCause(error) != KuboErrorCause.OutOfResources)
        {
            length = null;
            return false;
        }
    }

    private void Enqueue(NewFile file)
    {
        _unnamed.Enqueue(file);
        files.Usage.AddIncoming(file.Size);
    }

    private void RenameAll()
    {
        long renamed = 0;
        long replaced = 0;
        try
        {
            while (_unnamed.TryPeek(out var file))
            {
                replaced += files.Rename(file.Temporary, file.Path);
                renamed += _unnamed.Dequeue().Size;
                if (renamed >= MaxUncountedBytes)
                    Count();
            }
        }
        finally
        {
            Count();
        }

        void Count()
        {
            var added = renamed - replaced;
            files.Usage.AddIncoming(-renamed);
            renamed = replaced = 0;
            if (added != 0)
                files.Usage.Add(added, syncs: false);
        }
    }

    private async Task SyncAsync(IReadOnlyCollection<string> paths, IReadOnlyCollection<string> directories)
    {
        try
        {
            await _sync.SyncAsync(paths, directories);
        }
        catch (IOException)
        {
            files.NoteFailedSync();
            throw;
        }
    }

    private readonly record struct NewFile(string Temporary, string Path, int Size);
}
