using Ipld;

namespace KuboRpc;

/// <content>All requests for <c>dag/export</c>. None lets a block that breaks the <see cref="ExportRule"/> crash Kubo.</content>
public sealed partial class KuboClient
{
    /// <summary>A restart with another version can go unnoticed, so the version is read again after this time.</summary>
    private static readonly TimeSpan VersionTtl = TimeSpan.FromSeconds(5);

    private volatile ExportTrait? _exportTrait;

    /// <summary>Returns whether no content can crash the IPFS daemon while it makes a CAR.</summary>
    public async ValueTask<bool> ExportsSafelyAsync(CancellationToken cancellationToken)
    {
        if (_exportTrait is not { } trait || _time.GetElapsedTime(trait.ReadAt) >= VersionTtl)
            _exportTrait = trait = new(_time.GetTimestamp(), KuboTraits.ExportsSafely(await GetAgentAsync(cancellationToken)));
        return trait.IsSafe;
    }

    /// <summary>Passes on the parts of a stored DAG as a CAR, each valid until its task completes.</summary>
    /// <returns>False if nothing was read, because the IPFS daemon might crash.</returns>
    public async Task<bool> TryReadCarAsync(Cid root, Func<ReadOnlyMemory<byte>, Task> onRead, CancellationToken cancellationToken)
    {
        if (!await ExportsSafelyAsync(cancellationToken))
            return false;
        await ReadPartsAsync(FormatExport(root), onRead, cancellationToken);
        return true;
    }

    /// <summary>Stores a node and passes on its blocks, hashed, each valid until its task completes. Kubo applies no denylist.</summary>
    /// <exception cref="ArgumentException">A link is not raw, or breaks the <see cref="ExportRule"/>.</exception>
    public async Task ExportBlocksAsync(KuboBlock parent, Func<KuboBlock, Task> onBlock, CancellationToken cancellationToken)
    {
        if (BlockLinks.Read(parent.Cid.Codec, parent.Data.Span)?.All(IsExportableLeaf) != true)
            throw new ArgumentException("the node may link only raw blocks that Kubo can export", nameof(parent));
        await PutBlockAsync(parent, cancellationToken);
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync(FormatExport(parent.Cid), timeout);
        await response.ReadCarAsync(hashes: true, onBlock);
    }

    /// <summary>Has Kubo hash one stored block, which may be on its denylist.</summary>
    /// <param name="cid">The block.</param>
    /// <param name="onBlock">Receives a parent and the block, each valid until its task completes.</param>
    /// <param name="cancellationToken">Stops the work of the IPFS daemon.</param>
    /// <returns>The size of both, or null if the block is missing or corrupt, or if Kubo cannot export it.</returns>
    public async Task<long?> TryVerifyBlockedAsync(Cid cid, Func<KuboBlock, Task> onBlock, CancellationToken cancellationToken = default) =>
        ExportRule.Allows(cid)
            ? await TryExportAsync(CreateParent(Cid.CreateV1(Multicodec.Raw, cid.Multihash)), onBlock, cancellationToken)
            : null;

    /// <summary>
    /// Hashes the blocks below a root in few requests, and passes on those that are whole, until the callback returns false. It ends
    /// silently at a damaged block. Kubo's time for each block grows with its depth, so the caller must limit the number of blocks.
    /// </summary>
    public async Task HashBelowAsync(
        Cid root, int maxBlocks, Func<Cid, HashedBlock, Task<bool>> onBlock, CancellationToken cancellationToken)
    {
        if (!await ExportsSafelyAsync(cancellationToken))
        {
            // An export runs ahead of its reader, so all that it can reach must be known before.
            var (blocks, isComplete) = await ListBelowAsync(root, maxBlocks, cancellationToken);
            if (!isComplete || !blocks.TrueForAll(ExportRule.Allows))
            {
                // Otherwise the caller would have the same blocks listed again for each node of a chain.
                await HashEachAsync(blocks, onBlock, cancellationToken);
                return;
            }
        }

        await HashExportAsync(root, maxBlocks, onBlock, cancellationToken);
    }

    private static bool IsExportableLeaf(Cid cid) => cid.Codec == Multicodec.Raw && ExportRule.Allows(cid);

    private static string FormatExport(Cid root) => $"dag/export?arg={root}&offline=true&progress=false";

    private async Task<(List<Cid> Blocks, bool IsComplete)> ListBelowAsync(Cid root, int maxBlocks, CancellationToken cancellationToken)
    {
        List<Cid> blocks = [];
        try
        {
            await foreach (var cid in ListReferencesAsync([root], cancellationToken))
            {
                if (blocks.Count == maxBlocks)
                    return (blocks, false);
                blocks.Add(cid);
            }

            return (blocks, true);
        }
        catch (KuboException error) when (error is InvalidKuboResponseException
            || (error is KuboResponseException refusal && IsContentError(refusal)))
        {
            // The caller finds the damaged block itself.
            return (blocks, false);
        }
    }

    private async Task HashEachAsync(List<Cid> blocks, Func<Cid, HashedBlock, Task<bool>> onBlock, CancellationToken cancellationToken)
    {
        foreach (var cid in blocks.Where(static cid => cid.Multihash.Code != MultihashCode.Identity))
        {
            if (await HashBlockAsync(cid, cancellationToken) is not { Links: not null } hashed || !await onBlock(cid, hashed))
                return;
        }
    }

    private async Task HashExportAsync(
        Cid root, int maxBlocks, Func<Cid, HashedBlock, Task<bool>> onBlock, CancellationToken cancellationToken)
    {
        using var export = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var count = 0;
        try
        {
            await TryExportAsync(root, OnExportedAsync, export.Token);
        }
        catch (OperationCanceledException) when (export.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            // The caller has had enough.
        }

        async Task OnExportedAsync(KuboBlock block)
        {
            if (block.Cid == root || block.Cid.Multihash.Code == MultihashCode.Identity)
                return;
            if (Matches(block.Cid, block.Data.Span) != true || Decode(block.Cid, block.Data.Span) is not { Links: not null } hashed
                || !await onBlock(block.Cid, hashed) || ++count == maxBlocks)
            {
                await export.CancelAsync();
            }

            export.Token.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Reads a DAG without fetching any block. The IPFS daemon hashes every block except the root.</summary>
    /// <returns>The size of the blocks, or null if the IPFS daemon reports an error, as for a missing or corrupt block.</returns>
    private async Task<long?> TryExportAsync(Cid root, Func<KuboBlock, Task> onBlock, CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        try
        {
            using var response = await _transport.PostAsync(FormatExport(root), timeout);
            return await response.TryMeasureCarAsync(onBlock);
        }
        catch (KuboResponseException error) when (IsContentError(error))
        {
            return null;
        }
    }

    private sealed record ExportTrait(long ReadAt, bool IsSafe);
}
