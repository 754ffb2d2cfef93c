using Ipld;
using KuboRpc.Json;

namespace KuboRpc;

/// <summary>The links of a block that the IPFS daemon has.</summary>
/// <param name="Links">Empty if the block cannot be decoded.</param>
/// <param name="IsDecoded">Whether the block is what its CID says. Otherwise it can be pinned only under its raw CID.</param>
public sealed record StoredNode(IReadOnlyList<Cid> Links, bool IsDecoded = true);

public sealed partial class KuboClient
{
    // Every new repository has an empty directory, which is the root of its file system.
    private static readonly Cid EmptyDirectory = Cid.Parse("QmUNLLsPACCz1vLxQVkXqqLX5R1X345qqfHbsf67hvA3Nn");

    /// <summary>Returns whether the IPFS daemon has no block but those of a new repository.</summary>
    public async Task<bool> IsStoreEmptyAsync(CancellationToken cancellationToken = default)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        using var response = await _transport.PostAsync("refs/local", timeout);
        await foreach (var value in response.ReadValuesAsync())
        {
            using var line = JsonFields.Parse(value);
            if (!Cid.TryParse(JsonFields.Text(line.RootElement, "Ref"), out var cid, out _) || cid.Multihash != EmptyDirectory.Multihash)
                return false;
        }

        return true;
    }

    /// <summary>
    /// Returns those of up to 100 blocks that can be pinned without a fetch. That excludes a block which is corrupt, is on the denylist or
    /// has a hash that the IPFS daemon rejects.
    /// </summary>
    /// <exception cref="KuboException">A block cannot be read for another reason, so it may well be stored.</exception>
    public async Task<Cid[]> FindStoredAsync(Cid[] blocks, CancellationToken cancellationToken = default)
    {
        var candidates = blocks;
        try
        {
            var (missing, hasOtherErrors) = await LookUpBlocksAsync(blocks, cancellationToken);
            candidates = [.. blocks.Except(missing)];
            if (!hasOtherErrors)
                return candidates;
        }
        catch (KuboException error) when (error is { IsDaemonAway: false } and not KuboTimeoutException)
        {
            // One CID that the IPFS daemon rejects fails the whole request.
        }

        return await candidates.ToAsyncEnumerable().Where(async (cid, token) => await ReadStoredAsync(cid, token) is not null)
            .ToArrayAsync(cancellationToken);
    }

    /// <summary>Reads the links of a block. Returns null if <see cref="FindStoredAsync"/> would leave the block out.</summary>
    /// <exception cref="KuboException">The block cannot be read for another reason, which may hide links.</exception>
    public async Task<StoredNode?> ReadStoredNodeAsync(Cid cid, CancellationToken cancellationToken = default)
    {
        if (await ReadStoredAsync(cid, cancellationToken) is not { } data)
            return null;
        try
        {
            if (BlockLinks.Read(cid.Codec, data) is { } links)
                return new(links);
            return cid.Codec == Multicodec.DagPb ? new([], IsDecoded: false) : new(await GetLinksAsync(cid, cancellationToken));
        }
        catch (Exception error) when (error is IpldDecodeException or KuboException { IsDaemonAway: false } and not KuboTimeoutException)
        {
            return new([], IsDecoded: false);
        }
    }

    private async Task<byte[]?> ReadStoredAsync(Cid cid, CancellationToken cancellationToken)
    {
        using var timeout = _transport.Limit(_options.RequestTimeout, cancellationToken);
        try
        {
            using var response = await _transport.PostAsync($"block/get?arg={cid}&offline=true", timeout);
            return await response.ReadBytesAsync(MaxBlockSize);
        }
        catch (KuboResponseException error) when (IsUnusable(cid, error))
        {
            return null;
        }
    }

    /// <summary>
    /// The versions of Kubo reject different hashes in different words, and any user can name such a CID. For the usual hash, an unknown
    /// error is a fault of the disk instead.
    /// </summary>
    private static bool IsUnusable(Cid cid, KuboResponseException error) =>
        error is { IsDaemonAway: false, Cause: not KuboErrorCause.OutOfResources }
        && (error.Cause is KuboErrorCause.Blocked or KuboErrorCause.HashMismatch || KuboErrorClassifier.IsMissingBlock(error.Message)
            || cid.Multihash is not { Code: MultihashCode.Sha2_256, Digest.Length: 32 });
}
