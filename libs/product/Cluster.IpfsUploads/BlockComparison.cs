using System.Buffers;
using System.Net;
using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Ipld;
using KuboRpc;

namespace Cluster.IpfsUploads;

/// <summary>
/// Compares the blocks of one upload with those that the IPFS daemon has stored already. Not thread-safe.
/// </summary>
/// <remarks>
/// Kubo ignores a block that it has, even if its own bytes are corrupt, and it deletes no block while an import runs. The good bytes
/// are therefore stored as a <i>spare</i>, under another hash, from which the connector heals the copy after the import.
/// One request finds the missing blocks of a whole batch, and only the others are read back.
/// Kubo cannot pin anything above a block that it fails to decode or hash. The import therefore pins only an anchor, in which the spare
/// stands for the corrupt block. After the healing, a second import of those blocks makes the wanted pins.
/// </remarks>
public sealed class BlockComparison(IKuboImporter client, TimeProvider timeProvider)
{
    /// <summary>Maximum number of spares of an upload, whose CIDs must fit into one message. Repeating the upload heals more.</summary>
    public const int MaxSpares = 16_384;

    private readonly ArrayBufferWriter<byte> _stored = new();
    private readonly Dictionary<Cid, Cid> _spares = [];
    private bool _hasMissingBlocks;
    private bool _readsSingly;
    private bool _isUnsupported;

    /// <summary>The look-ups that this upload shares with others; null if it makes its own.</summary>
    public SharedBlockLookups? Lookups { get; init; }

    /// <summary>Whether the spares are stored. A small upload only looks for corrupt blocks, and is streamed if it finds one.</summary>
    public bool StoresSpares { get; init; } = true;

    /// <summary>Compares and replaces the blocks that it takes, so those need neither a request nor a spare.</summary>
    public IImportBypass? Bypass { get; set; }

    /// <summary>Whether the upload needs a second import after its healing.</summary>
    public bool HasSpares => _spares.Count > 0;

    /// <summary>Whether the IPFS daemon has reported every block so far as missing.</summary>
    public bool AreAllMissing { get; private set; } = true;

    /// <summary>Returns a CID of the same bytes under another hash function.</summary>
    public static Cid GetAlias(KuboBlock block, ulong codec)
    {
        var hash = CidPrefix.Of(block.Cid).HashCode == MultihashCode.Sha2_512 ? MultihashCode.Sha2_256 : MultihashCode.Sha2_512;
        return new CidPrefix(1, hash).Sum(codec, block.Data.Span);
    }

    /// <summary>Passes the blocks on, each after its comparison. A corrupt block is replaced by its spare.</summary>
    public async IAsyncEnumerable<KuboBlock> ObserveAsync(
        IAsyncEnumerable<KuboBlock> blocks, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        await foreach (var batch in BlockBatches.ReadAsync(blocks, BlockBatches.DefaultBytes, IsBypassed, timeProvider, cancellationToken))
        {
            if (!IsBypassed(batch[0]))
                await AddAsync([.. batch.Where(block => !IsBypassed(block))], cancellationToken);
            foreach (var block in batch)
                yield return _spares.TryGetValue(block.Cid, out var spare) ? block with { Cid = spare } : block;
        }
    }

    /// <summary>Returns the end for the first import, which cannot pin a root above a corrupt block.</summary>
    public UploadEnd? LimitPinning(UploadEnd? end) =>
        HasSpares && end is { Pinning: UploadPinning.Roots } ? new(end) { Pinning = UploadPinning.Blocks } : end;

    /// <summary>Returns the blocks for the second import.</summary>
    /// <exception cref="KuboException">The good bytes of one are no longer stored.</exception>
    public async IAsyncEnumerable<KuboBlock> ReadSparesAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        foreach (var (block, spare) in _spares)
        {
            // A garbage collection leaves the spare if an anchor was pinned, and the healed block if its root had a pin already.
            if (await client.InspectLocalBlockAsync(spare, _stored, cancellationToken) != LocalBlockState.Read
                && await client.InspectLocalBlockAsync(block, _stored, cancellationToken) != LocalBlockState.Read)
            {
                throw new InvalidKuboResponseException($"the IPFS daemon has lost block {block} while it was healed: add it once more");
            }

            yield return new KuboBlock(block, _stored.WrittenMemory);
        }
    }

    /// <summary>Compares the next batch of the upload.</summary>
    /// <exception cref="KuboException">The IPFS daemon is away or overloaded, or cannot store a spare.</exception>
    public async Task AddAsync(IReadOnlyList<KuboBlock> batch, CancellationToken cancellationToken)
    {
        // An IPFS daemon that is too old to import would search the network for a block that it lacks.
        _isUnsupported |= client.LacksImport;
        var missing = await FindMissingAsync(batch, cancellationToken);
        _hasMissingBlocks |= missing.Count > 0;
        AreAllMissing &= batch.All(block => missing.Contains(block.Cid));
        foreach (var block in batch.DistinctBy(static block => block.Cid))
        {
            if (!_isUnsupported && !missing.Contains(block.Cid))
                await CompareAsync(block, cancellationToken);
        }
    }

    /// <summary>Returns the request that makes the stored copies whole after the import; null if nothing speaks against them.</summary>
    /// <param name="end">The end of the upload.</param>
    /// <param name="knownRoots">The roots that the IPFS daemon had pinned before the upload.</param>
    public HealUploadRequest? CreateRequest(UploadEnd end, IEnumerable<Cid> knownRoots)
    {
        Cid[] corrupt = [.. _spares.Keys, .. Bypass?.Replaced ?? []];
        if (corrupt.Length == 0 && (_isUnsupported || !_hasMissingBlocks) && Bypass is not { HasStoredMissing: true })
            return null;

        // A pinned copy that lacked blocks was damaged, and its tracker must learn whether it is whole now.
        var request = new HealUploadRequest
        {
            UploadId = end.UploadId,
            Roots = { corrupt.Length > 0 ? end.Roots : knownRoots.Select(static root => root.ToByteString()) },

            // A root such as a list of shards links content that this peer is not meant to store, and healing would fetch all of it.
            RootsOnly = corrupt.Length > 0 && end.Pinning != UploadPinning.Roots && AreAllRoots(corrupt, end),
        };
        foreach (var (block, spare) in _spares)
            request.Spares.Add(new HealUploadRequest.Types.Spare { Block = block.ToByteString(), StoredAs = spare.ToByteString() });
        return request.Roots.Count > 0 ? request : null;
    }

    /// <summary>Returns false for a temporary failure, which must fail the upload because its blocks would not be compared.</summary>
    private static bool IsRefusal(KuboException error) =>
        error is KuboResponseException { Status: HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden }
            or ({ IsDaemonAway: false, Cause: not KuboErrorCause.OutOfResources } and not KuboTimeoutException);

    /// <remarks>The pin of a page of a long list names its block under another codec.</remarks>
    private static bool AreAllRoots(Cid[] blocks, UploadEnd end)
    {
        return end.Roots.Select(static root => AsRaw(root.ToCid())).ToHashSet().IsSupersetOf(blocks.Select(AsRaw));

        static Cid AsRaw(Cid block) => Cid.CreateV1(Multicodec.Raw, block.Multihash);
    }

    private bool IsBypassed(KuboBlock block) => Bypass?.Takes(block) == true;

    private async Task<HashSet<Cid>> FindMissingAsync(IReadOnlyList<KuboBlock> batch, CancellationToken cancellationToken)
    {
        if (_isUnsupported || _readsSingly || (batch.Count == 1 && Lookups is null))
            return [];
        try
        {
            Cid[] cids = [.. batch.Select(static block => block.Cid)];
            return await (Lookups?.FindMissingAsync(cids, cancellationToken) ?? client.FindMissingBlocksAsync(cids, cancellationToken));
        }
        catch (KuboException error) when (IsRefusal(error))
        {
            _readsSingly = true;
            return [];
        }
    }

    private async Task CompareAsync(KuboBlock block, CancellationToken cancellationToken)
    {
        var state = await ReadAsync(block.Cid, cancellationToken);
        _hasMissingBlocks |= state == LocalBlockState.Missing;
        if (state == LocalBlockState.Missing || (state == LocalBlockState.Read && _stored.WrittenSpan.SequenceEqual(block.Data.Span)))
            return;

        // The upload's own bytes may be the wrong ones, and then the import rejects them.
        if (_spares.Count < MaxSpares && !_spares.ContainsKey(block.Cid) && BlockHash.Matches(block.Cid, block.Data.Span) == true)
        {
            var spare = block with { Cid = GetAlias(block, Multicodec.Raw) };
            if (StoresSpares)
                await client.PutBlockAsync(spare, cancellationToken);
            _spares[block.Cid] = spare.Cid;
        }
    }

    private async Task<LocalBlockState> ReadAsync(Cid block, CancellationToken cancellationToken)
    {
        try
        {
            return await client.InspectLocalBlockAsync(block, _stored, cancellationToken);
        }
        catch (KuboException error) when (IsRefusal(error))
        {
            // A proxy before the IPFS daemon may forbid the request. Its copies cannot be healed then, but uploads must still work.
            _isUnsupported = true;
            return LocalBlockState.Missing;
        }
    }
}
