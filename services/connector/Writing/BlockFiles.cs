using Cluster.Hosting.Stores;
using Ipld;

namespace Cluster.Connector.Writing;

/// <summary>The directory of blocks, with the state that all its writers share. Thread-safe.</summary>
internal sealed class BlockFiles(BlockFolder folder, IBlockDisk disk, BlockUsage usage)
{
    /// <summary>The size of the largest block that becomes a file here, which is also the largest that Bitswap carries.</summary>
    public const int MaxBlockBytes = 2 << 20;

    private readonly Lock _lock = new();
    private volatile bool _hasSyncFailed;

    public BlockFolder Folder => folder;

    public IBlockDisk Disk => disk;

    public BlockUsage Usage => usage;

    /// <summary>The directory of the files that do not have their names yet. Kubo skips it, because it begins with a dot.</summary>
    public string Incoming { get; } = Path.Join(folder.Root, ".incoming");

    /// <summary>
    /// Whether a sync has failed in this process. Linux reports a failed write once and then takes it for done, so a later sync proves
    /// nothing about a file that exists already. From then on, uploads write such files again.
    /// </summary>
    public bool HasSyncFailed => _hasSyncFailed;

    /// <summary>The bytes from which a group ends.</summary>
    public long MaxGroupBytes { get; init; } = 64 << 20;

    /// <summary>The number of blocks from which a group ends.</summary>
    public int MaxGroupBlocks { get; init; } = 4096;

    /// <summary>Receives the blocks that Kubo lacked, when they are durable.</summary>
    public Action<IReadOnlyList<Cid>>? OnAdded { get; init; }

    /// <summary>Called for each damaged file that has been replaced.</summary>
    public Action? OnReplaced { get; init; }

    public void NoteFailedSync() => _hasSyncFailed = true;

    /// <summary>Gives a synced file the name of its block, in place of any other. Returns the size of that other one, or 0.</summary>
    public long Rename(string temporary, string path)
    {
        // Two uploads of the same content must not both count a file as new.
        lock (_lock)
        {
            var replaced = disk.GetSize(path) ?? 0;
            if (disk.TryRename(temporary, path))
                return replaced;
            disk.CreateDirectory(Path.GetDirectoryName(path)!);
            return disk.TryRename(temporary, path) ? replaced : throw new IOException($"{temporary} is gone", SystemErrors.NoSuchFile);
        }
    }

    /// <summary>Completes the groups that a crash or a power cut has interrupted. No upload may run. Returns the number of files.</summary>
    /// <remarks>
    /// Kubo may have found a file between its rename and the second sync, and acknowledged another upload or a fetch without writing it.
    /// A power cut can undo that rename, so a whole file in <see cref="Incoming"/> may be the only copy of a pinned block.
    /// </remarks>
    public async Task<int> RecoverAsync()
    {
        var left = disk.ListFiles(Incoming);
        if (left.Count == 0)
            return 0;
        using var group = new BlockGroup(this);
        List<string> unreadable = [];
        await disk.RunAsync(() => unreadable.AddRange(left.Where(path => !group.TryAdopt(path))));
        await group.CommitAsync();
        return unreadable.Count == 0
            ? left.Count
            : throw new IOException($"{unreadable.Count} files are unreadable, such as {unreadable[0]}. Check the disk and their modes");
    }
}
