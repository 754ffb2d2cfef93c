using Cluster.Contracts;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.BlockStores;

// A file can show that a block is whole or damaged. That a block is missing is always Kubo's own verdict, because Kubo may have it in a
// filestore, and so is the meaning of any error that is no damage.
internal sealed partial class FileBlockStore
{
    private const int MaxBatchFiles = 256;

    /// <summary>A reader that is slow to take its blocks keeps about this much in memory.</summary>
    private const int MaxBatchBytes = 1 << 20;

    private static readonly TimeSpan TrashPollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>A file that stays in the trash for longer cannot return, and its block has to be healed.</summary>
    private static readonly TimeSpan MaxTrashTime = TimeSpan.FromMinutes(2);

    private readonly FileBatches _reads = new(maxThreads: 8, maxWidth: 4, timeProvider);

    public Denylists Denylists { get; init; } = new([], timeProvider);

    public bool ReadsCheaply => Denylists.FindObstacle() is null;

    public Task RequireNotBlockedAsync(Cid root, string path, CancellationToken cancellationToken) =>
        ReadsCheaply ? Task.CompletedTask : _api.RequireNotBlockedAsync(root, path, cancellationToken);

    public Task ReadTogetherAsync(IReadOnlyList<Cid> cids, Func<KuboBlock, Task> onBlock, CancellationToken cancellationToken) =>
        ReadsCheaply ? Task.CompletedTask : _api.ReadTogetherAsync(cids, onBlock, cancellationToken);

    public async Task ReadAsync(IReadOnlyList<Cid> cids, Func<StoredBlock, Task> onBlock, CancellationToken cancellationToken)
    {
        if (!ReadsCheaply)
        {
            await _api.ReadAsync(cids, onBlock, cancellationToken);
            return;
        }

        for (var first = 0; first < cids.Count;)
            first += await ReadBatchAsync(cids, first, onBlock, cancellationToken);
    }

    public async Task<byte[]?[]> ReadHashedAsync(IReadOnlyList<Cid> cids, BlockReading reading, CancellationToken cancellationToken)
    {
        if (!ReadsCheaply)
            return await _api.ReadHashedAsync(cids, reading, cancellationToken);
        var blocks = new byte[]?[cids.Count];
        var first = 0;
        var hasMissed = false;
        while (first < cids.Count && !hasMissed)
            await reading.InTurnAsync(ReadNextAsync, cancellationToken);
        if (!hasMissed)
            return blocks;
        var gap = Array.IndexOf(blocks, null);
        await AwaitCollectorAsync(cids[gap], cancellationToken);
        (await _api.ReadHashedAsync([.. cids.Skip(gap)], reading, cancellationToken)).CopyTo(blocks, gap);
        return blocks;

        async Task ReadNextAsync()
        {
            var count = await _reads.RunAsync(cids.Count - first, MaxBatchBytes, offset => Read(first + offset), cancellationToken);
            first += count;
        }

        int? Read(int index)
        {
            var cid = cids[index];
            var data = cid.Multihash.Code == MultihashCode.Identity ? cid.Multihash.Digest.ToArray()
                : IsReadHere(cid) ? BlockFile.ReadOwned(_folder.GetPath(cid.Multihash), reading.Allocate).Data.Array
                : null;
            if (data is not null && BlockHash.Matches(cid, data) == true)
                return (blocks[index] = data).Length;
            hasMissed = true;
            return null;
        }
    }

    /// <summary>Returns whether a block can have a file, and the peer knows its hash function.</summary>
    private static bool IsReadHere(Cid cid) =>
        cid.Multihash is { Code: not MultihashCode.Identity } hash && hash.Digest.Length <= MultihashSum.DigestLength(hash.Code);

    private BlockFile ReadFile(Cid cid, bool fromDisk = false) =>
        IsReadHere(cid) ? BlockFile.ReadPooled(_folder.GetPath(cid.Multihash), fromDisk) : default;

    /// <returns>The number of blocks that were passed on.</returns>
    private async Task<int> ReadBatchAsync(
        IReadOnlyList<Cid> cids, int first, Func<StoredBlock, Task> onBlock, CancellationToken cancellationToken)
    {
        var files = new BlockFile[Math.Min(cids.Count - first, MaxBatchFiles)];
        var count = await _reads.RunAsync(
            files.Length, MaxBatchBytes, offset => (files[offset] = ReadFile(cids[first + offset])).Data.Count, cancellationToken);
        List<int> others = [];
        for (var index = first; index < first + count; index++)
        {
            var file = files[index - first];
            if (file.State is BlockFileState.Read or BlockFileState.Unreadable)
                await onBlock(new(index, file.State == BlockFileState.Read ? LocalBlockState.Read : LocalBlockState.Missing, file.Data));
            else
                others.Add(index);
            file.Release();
        }

        foreach (var index in others)
            await AwaitCollectorAsync(cids[index], cancellationToken);
        if (others.Count > 0)
        {
            var rest = others.ConvertAll(index => cids[index]);
            await _api.ReadAsync(rest, block => onBlock(block with { Index = others[block.Index] }), cancellationToken);
        }

        return count;
    }

    /// <summary>Waits while the running batch of a collection has a block in the trash, from where it may yet return.</summary>
    private async Task AwaitCollectorAsync(Cid cid, CancellationToken cancellationToken)
    {
        var began = _timeProvider.GetTimestamp();
        while (IsReadHere(cid) && IsOnlyInTrash(cid.Multihash) && _timeProvider.GetElapsedTime(began) < MaxTrashTime)
            await Task.Delay(TrashPollInterval, _timeProvider, cancellationToken);

        // The collector itself reads blocks that Kubo has written again while their old files are in the trash.
        bool IsOnlyInTrash(Multihash hash) => File.Exists(_folder.GetTrashPath(hash)) && !File.Exists(_folder.GetPath(hash));
    }
}
