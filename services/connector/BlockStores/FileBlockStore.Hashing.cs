using Cluster.Contracts;
using DurableFiles;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.BlockStores;

// Hashing gives no bytes away, so it uses the files whatever the denylists say.
internal sealed partial class FileBlockStore
{
    private const int MaxHashedBytes = 8 << 20;

    // Checks have threads of their own, so that no download waits in a queue behind them.
    private readonly FileBatches _hashes = new(maxThreads: 4, maxWidth: 4, timeProvider);
    private readonly FileBatches _scrubs = new(maxThreads: 2, maxWidth: 2, timeProvider);

    public int MaxHashedTogether => MaxBatchFiles;

    public async Task<HashedBlock> HashBlockAsync(Cid cid, CancellationToken cancellationToken) =>
        (await HashBlocksAsync([cid], fromDisk: false, cancellationToken))[0];

    public async Task<IReadOnlyList<HashedBlock>> HashBlocksAsync(
        IReadOnlyList<Cid> cids, bool fromDisk, CancellationToken cancellationToken)
    {
        var blocks = new HashedBlock?[cids.Count];
        var count = await (fromDisk ? _scrubs : _hashes).RunAsync(cids.Count, MaxHashedBytes, Hash, cancellationToken);
        if (blocks[0] is not null)
            return [.. blocks.Take(count).TakeWhile(static block => block is not null).OfType<HashedBlock>()];
        await AwaitCollectorAsync(cids[0], cancellationToken);
        return [await _api.HashBlockAsync(cids[0], cancellationToken)];

        int? Hash(int index)
        {
            var block = HashFile(cids[index], fromDisk);
            if (fromDisk && block is { State: not LocalBlockState.Read } && TryRewriteFromCache(cids[index]))
                block = HashFile(cids[index], fromDisk);
            blocks[index] = block;
            return block is { State: LocalBlockState.Read } ? block.Size : null;
        }
    }

    /// <summary>Returns null if only Kubo can tell the block's state or its links.</summary>
    private static HashedBlock? Inspect(Cid cid, ReadOnlySpan<byte> data) => BlockHash.Matches(cid, data) switch
    {
        true when BlockLinks.Read(cid.Codec, data) is { } links =>
            new(LocalBlockState.Read, data.Length, links.Count < 2 ? links : links.Distinct().ToArray()),
        false => new(LocalBlockState.Corrupt, data.Length),
        _ => null,
    };

    private HashedBlock? HashFile(Cid cid, bool fromDisk)
    {
        if (cid.Multihash.Code == MultihashCode.Identity)
            return Inspect(cid, cid.Multihash.Digest);
        var file = ReadFile(cid, fromDisk);
        var block = file.State switch
        {
            BlockFileState.Read => Inspect(cid, file.Data),
            BlockFileState.Unreadable => new(LocalBlockState.Missing),
            _ => null,
        };
        file.Release();
        return block;
    }

    /// <summary>
    /// The page cache may still have the good bytes of a file that is damaged on the disk, and they may be the last ones. They would also
    /// make the block seem whole to its healing, so they are dropped if they cannot be written.
    /// </summary>
    private bool TryRewriteFromCache(Cid cid)
    {
        var path = _folder.GetPath(cid.Multihash);
        if (BlockFile.ReadOwned(path).Data.Array is not { } cached || BlockHash.Matches(cid, cached) != true)
            return false;
        try
        {
            // Kubo skips names that begin with a dot.
            AtomicFile.Write(path, cached, new() { TemporaryPath = Path.Join(Path.GetDirectoryName(path), $".{Guid.NewGuid():N}") });
            BlockStoreLog.Rewritten(_logger, cid);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            BlockStoreLog.NotRewritten(_logger, cid, error.Message);
            BlockFile.Evict(path);
            return false;
        }
    }
}
