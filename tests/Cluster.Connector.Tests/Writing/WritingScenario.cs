using Cluster.Connector.Writing;
using Cluster.Hosting.Stores;
using Ipld;
using KuboRpc;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Connector.Tests.Writing;

/// <summary>
/// An upload of two groups, and the promises that must hold after a power cut at any of its steps. It meets a damaged file, and one that
/// another writer has not synced.
/// </summary>
internal sealed class WritingScenario : IWritingPermit
{
    private static readonly byte[] Rot = "rot"u8.ToArray();

    /// <param name="root">A real directory, which gets only the rule of the shards and the count of bytes.</param>
    public WritingScenario(string root)
    {
        File.WriteAllText(Path.Combine(root, "SHARDING"), "/repo/flatfs/shard/v1/next-to-last/2\n");
        Folder = BlockFolder.TryOpen(root)!;
        Usage = new(Folder);
    }

    public static KuboBlock[] Uploaded { get; } = [.. Enumerable.Range(0, 6).Select(static seed => CreateBlock(seed, 9000 + seed))];

    public static KuboBlock Found => Uploaded[1];

    public static KuboBlock Damaged => Uploaded[4];

    /// <summary>The bytes by which the upload enlarges the files.</summary>
    public static long AddedBytes => Uploaded.Sum(static block => block.Data.Length) - Found.Data.Length - Rot.Length;

    public BlockFolder Folder { get; }

    public BlockUsage Usage { get; }

    public int Doubts { get; private set; }

    public static KuboBlock CreateBlock(int seed, int bytes)
    {
        var data = new byte[bytes];
        new Random(seed).NextBytes(data);
        return new(CidPrefix.V1.Sum(Multicodec.Raw, data), data);
    }

    public BlockFiles Open(IBlockDisk disk) => new(Folder, disk, Usage) { MaxGroupBlocks = 3 };

    public string GetPath(KuboBlock block) => Folder.GetPath(block.Cid.Multihash);

    public async Task PrepareAsync(IBlockDisk disk)
    {
        using var sync = disk.BeginWrites();
        var shard = Put(Damaged, Rot);
        await sync.SyncAsync([GetPath(Damaged)], [shard, Folder.Root]);
        disk.CreateDirectory(Open(disk).Incoming);

        // Kubo syncs the bytes of a file before it renames it.
        var temporary = Path.Combine(shard, "temporary");
        disk.Create(temporary, Found.Data.Span);
        await sync.SyncAsync([temporary], []);
        disk.CreateDirectory(Path.GetDirectoryName(GetPath(Found))!);
        Assert.True(disk.TryRename(temporary, GetPath(Found)));

        string Put(KuboBlock block, byte[] data)
        {
            var directory = Path.GetDirectoryName(GetPath(block))!;
            disk.CreateDirectory(directory);
            disk.Create(GetPath(block), data);
            return directory;
        }
    }

    /// <summary>Returns the writer when the upload may be acknowledged.</summary>
    public async Task<IImportBypass> UploadAsync(BlockFiles files, IEnumerable<KuboBlock>? blocks = null)
    {
        await using var writer = new BlockFileWriter(files, this, NullLogger.Instance);
        foreach (var block in blocks ?? Uploaded)
            Assert.True(await writer.TryStoreAsync(block, default));
        await writer.FlushAsync(default);
        return writer;
    }

    /// <summary>Returns the blocks that the writer has named, on which Kubo may rely from then on.</summary>
    public KuboBlock[] ListNamed(IBlockDisk disk) => [.. Uploaded.Where(block => block != Found && Has(disk, block))];

    public bool Has(IBlockDisk disk, KuboBlock block) => Read(disk, block)?.SequenceEqual(block.Data.Span) == true;

    /// <summary>Returns the promise that a disk breaks after a power cut, or null.</summary>
    /// <param name="disk">The disk, which gets its recovery.</param>
    /// <param name="named">The result of <see cref="ListNamed"/> before the cut.</param>
    /// <param name="isAcknowledged">Whether the upload had ended.</param>
    public async Task<string?> FindBreachAsync(IBlockDisk disk, KuboBlock[] named, bool isAcknowledged)
    {
        if (HasWrongBytes(disk))
            return "a name has wrong bytes";

        // This must hold without a recovery, for a Kubo that is started alone.
        if (isAcknowledged && !Uploaded.All(block => Has(disk, block)))
            return "an acknowledged block is lost";
        var files = Open(disk);
        await files.RecoverAsync();
        return HasWrongBytes(disk) ? "the recovery has named wrong bytes"
            : !named.All(block => Has(disk, block)) ? "a block that Kubo has seen is lost"
            : disk.ListFiles(files.Incoming).Count > 0 ? "temporary files stay"
            : null;
    }

    public ValueTask<string?> FindObstacleAsync(CancellationToken cancellationToken) => new((string?)null);

    public void Doubt() => Doubts++;

    private bool HasWrongBytes(IBlockDisk disk) =>
        Uploaded.Any(block => Read(disk, block) is { } data && !Has(disk, block) && !(block == Damaged && data.SequenceEqual(Rot)));

    private byte[]? Read(IBlockDisk disk, KuboBlock block)
    {
        var buffer = new byte[block.Data.Length + 1];
        return disk.Read(GetPath(block), buffer) is { } length ? buffer[..length] : null;
    }
}
