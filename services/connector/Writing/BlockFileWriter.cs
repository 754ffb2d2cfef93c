using System.Buffers;
using System.Security.Cryptography;
using Cluster.IpfsUploads;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Writing;

/// <summary>
/// Writes the blocks of one upload into their files. Three stages run at once: a batch of blocks arrives in memory, the one before it is
/// written into the open <see cref="BlockGroup"/>, and the group before that is committed. Not thread-safe.
/// </summary>
/// <param name="files">The directory of blocks.</param>
/// <param name="permit">Says whether the files may be written.</param>
/// <param name="logger">Logs the files that cannot be deleted.</param>
internal sealed class BlockFileWriter(BlockFiles files, IWritingPermit permit, ILogger logger) : IImportBypass
{
    private const int BatchBytes = 1 << 20;
    private const int MaxBatchBlocks = 256;

    private readonly HashSet<Cid> _replaced = [];
    private Batch? _batch;
    private BlockGroup? _group;
    private long _groupBytes;
    private int _groupBlocks;
    private Task _writing = Task.CompletedTask;
    private Task _committing = Task.CompletedTask;

    public bool HasStoredMissing { get; private set; }

    public IReadOnlyCollection<Cid> Replaced => _replaced;

    public bool Takes(KuboBlock block) => block.Cid.Codec is Multicodec.Raw or Multicodec.DagPb
        && block.Cid.Multihash is { Code: MultihashCode.Sha2_256, Digest.Length: SHA256.HashSizeInBytes }
        && block.Data.Length <= BlockFiles.MaxBlockBytes;

    public async Task BeginRequestAsync(CancellationToken cancellationToken)
    {
        // Kubo may have restarted with other settings since the upload began. It cannot do so unnoticed within a request.
        if (await permit.FindObstacleAsync(cancellationToken) is { } obstacle)
            throw new BlockWriteException($"the peer had to stop writing the files of blocks, so repeat the upload: {obstacle}");
    }

    public async ValueTask<bool> TryStoreAsync(KuboBlock block, CancellationToken cancellationToken)
    {
        if (!Takes(block) || !IsWellFormed(block))
            return false;
        if (_batch?.HasRoomFor(block) == false)
            await SubmitAsync(cancellationToken);
        _batch ??= new(Math.Max(BatchBytes, block.Data.Length), Math.Min(MaxBatchBlocks, files.MaxGroupBlocks));
        _batch.Add(block);
        return true;
    }

    public async Task FlushAsync(CancellationToken cancellationToken)
    {
        await SubmitAsync(cancellationToken);
        await WaitAsync(_writing, cancellationToken);
        _writing = EndGroupAsync();
        await WaitAsync(_writing, cancellationToken);
        await WaitAsync(_committing, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        // The upload has got these errors already, or has failed for another reason.
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _committing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _batch?.Dispose();
        using var open = _group;
        if (open is not null)
            await DiscardAsync(open);
    }

    /// <summary>Kubo decodes each imported node. A malformed one travels in the request, so that Kubo rejects it.</summary>
    private static bool IsWellFormed(KuboBlock block)
    {
        try
        {
            if (block.Cid.Codec == Multicodec.DagPb)
                _ = DagPbNode.DecodeLinks(block.Data.Span);
            return true;
        }
        catch (FormatException)
        {
            return false;
        }
    }

    private async Task WaitAsync(Task stage, CancellationToken cancellationToken)
    {
        try
        {
            await stage.WaitAsync(cancellationToken);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            permit.Doubt();
            throw new BlockWriteException(error.Message, SystemErrors.GetCause(error), error);
        }
    }

    private async Task SubmitAsync(CancellationToken cancellationToken)
    {
        await WaitAsync(_writing, cancellationToken);
        if (_batch is null)
            return;
        _writing = WriteAsync(_batch);
        _batch = null;
    }

    private async Task WriteAsync(Batch batch)
    {
        using var owned = batch;
        var isGroupFull = _groupBytes + batch.Bytes > files.MaxGroupBytes || _groupBlocks + batch.Blocks.Count > files.MaxGroupBlocks;
        if (isGroupFull || _committing.IsFaulted)
            await EndGroupAsync();
        _groupBytes += batch.Bytes;
        _groupBlocks += batch.Blocks.Count;
        await files.Disk.RunAsync(() => batch.Blocks.ForEach((_group ??= new(files)).Add));
    }

    /// <summary>Begins the commit of the open group, when that of the one before has succeeded.</summary>
    private async Task EndGroupAsync()
    {
        await _committing;
        if (_group is null)
            return;
        _committing = CommitAsync(_group);
        _group = null;
        _groupBytes = 0;
        _groupBlocks = 0;
    }

    private async Task CommitAsync(BlockGroup group)
    {
        using var owned = group;
        try
        {
            await group.CommitAsync();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            await DiscardAsync(group);
            throw;
        }

        HasStoredMissing |= group.Missing.Count > 0;
        _replaced.UnionWith(group.Damaged.Take(BlockComparison.MaxSpares - _replaced.Count));
    }

    private async Task DiscardAsync(BlockGroup group)
    {
        try
        {
            await files.Disk.RunAsync(group.Discard);
        }
        catch (IOException error)
        {
            WritingLog.NotDiscarded(logger, error.Message);
        }
    }

    /// <summary>Copies of blocks, which reach a thread of the disk together.</summary>
    private sealed class Batch(int maxBytes, int maxBlocks) : IDisposable
    {
        private readonly IMemoryOwner<byte> _buffer = MemoryPool<byte>.Shared.Rent(maxBytes);

        public List<KuboBlock> Blocks { get; } = [];

        public int Bytes { get; private set; }

        public bool HasRoomFor(KuboBlock block) => Blocks.Count < maxBlocks && Bytes + block.Data.Length <= maxBytes;

        public void Add(KuboBlock block)
        {
            var copy = _buffer.Memory.Slice(Bytes, block.Data.Length);
            block.Data.CopyTo(copy);
            Blocks.Add(block with { Data = copy });
            Bytes += copy.Length;
        }

        public void Dispose() => _buffer.Dispose();
    }
}
