using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Content.Caching;
using Cluster.Gateway.Content.Holders;
using Google.Protobuf;
using Ipld;

namespace Cluster.Gateway.Content.Reading;

/// <summary>A block that has been hashed, with the room that it takes in the cache until it is disposed.</summary>
/// <param name="Bytes">The bytes; null for a raw block that was not read, because it is too large for the room that there is.</param>
/// <param name="Length">The number of bytes.</param>
/// <param name="Room">The reservation, if any.</param>
internal sealed record HashedBlock(byte[]? Bytes, long Length, IDisposable? Room) : IDisposable
{
    public void Dispose() => Room?.Dispose();
}

/// <summary>Reads single blocks below an admitted root. They are hashed, so a peer with half a copy may send them. Thread-safe.</summary>
internal sealed class BlockReader(HolderFinder holders, HolderClient client, KuboDenylist denylist, ContentCache cache)
{
    /// <summary>Four times the largest block that IPFS daemons exchange.</summary>
    private const int MaxBlockBytes = 8 << 20;

    /// <summary>Returns the bytes of a block.</summary>
    /// <exception cref="ContentException">No peer delivers it, or Kubo's denylist has it.</exception>
    public async Task<byte[]> ReadBytesAsync(Download download, Cid cid, CancellationToken cancellationToken)
    {
        using var block = await ReadAsync(download, cid, maySkip: false, cancellationToken);
        return block.Bytes!;
    }

    /// <summary>Returns a block.</summary>
    /// <param name="download">The request.</param>
    /// <param name="cid">The block.</param>
    /// <param name="maySkip">Whether the caller can stream a raw block for which there is no room.</param>
    /// <param name="cancellationToken">Cancels the read.</param>
    /// <exception cref="ContentException">No peer delivers it, or Kubo's denylist has it.</exception>
    public Task<HashedBlock> ReadAsync(Download download, Cid cid, bool maySkip, CancellationToken cancellationToken) =>
        download.ReadWithFallbackAsync(() => ReadOnceAsync(download, cid, maySkip, cancellationToken));

    /// <summary>Begins to read some blocks from the cluster's block reader, in one call if their pin is known.</summary>
    public IReadOnlyList<Task<byte[]>> ReadMany(Download download, IReadOnlyList<Cid> cids, CancellationToken cancellationToken)
    {
        if (!HasPin(download))
            return [.. cids.Select(cid => ReadBytesAsync(download, cid, cancellationToken))];
        return [.. cids.Zip(holders.Blocks.Fetch(download.Location.Root.ToCid(), cids, skipsLocal: false, cancellationToken), TakeAsync)];

        async Task<byte[]> TakeAsync(Cid cid, Task<(byte[]? Data, bool IsRelayed)> fetch)
        {
            var (data, isRelayed) = await fetch;
            if (isRelayed)
                download.WasRelayed = true;
            return data ?? throw CreateNotFound(503, cid);
        }
    }

    /// <summary>Hashes blocks that a holder's Kubo is about to decode, unless that Kubo does so itself.</summary>
    /// <exception cref="HolderException">The holder does not have all of them whole.</exception>
    public async Task VerifyAtAsync(ContentHolder holder, Download download, IEnumerable<Cid> cids, CancellationToken cancellationToken)
    {
        if (await HashesAsync(holder, download, cancellationToken))
            return;
        foreach (var cid in cids)
            (await ReadAtAsync(holder, download, cid, maySkip: false, cancellationToken)).Dispose();
    }

    public static bool HasPin(Download download) => download.Location.Verdict is ServingVerdict.Pinned or ServingVerdict.Sharded;

    private static ContentException CreateNotFound(int status, Cid cid) => new(status, $"no peer of this cluster has the block {cid}");

    private async ValueTask<bool> HashesAsync(ContentHolder holder, Download download, CancellationToken cancellationToken) =>
        await client.RequireWholeAsync(holder, download, cancellationToken) is { HashesReads: true };

    private async Task<HashedBlock> ReadOnceAsync(Download download, Cid cid, bool maySkip, CancellationToken cancellationToken)
    {
        if (cid.Multihash.Code == MultihashCode.Identity)
            return new(cid.Multihash.Digest.ToArray(), cid.Multihash.Digest.Length, null);
        if (!download.HasHolders)
            return await SearchAsync(download, cid, cancellationToken);
        maySkip &= cid.Codec == Multicodec.Raw;
        var (_, block) = await client.AskAsync(
            download, (holder, token) => ReadAtAsync(holder, download, cid, maySkip, token), cancellationToken);
        denylist.MarkAllowed(cid);
        return block;
    }

    private async Task<HashedBlock> SearchAsync(Download download, Cid cid, CancellationToken cancellationToken)
    {
        var request = new SearchBlockRequest
        {
            Cid = cid.ToByteString(),
            LikelyPeer = download.LikelyPeer,
            ShardedPin = HasPin(download) ? download.Location.Root : ByteString.Empty,
        };
        var found = await holders.SearchBlockAsync(request, cancellationToken);
        if (found.Throttled)
            throw new ContentException(429, "this peer searches for too many blocks: try again later, or request a CAR of the root");
        if (!found.HasData)
            throw CreateNotFound(cid == download.Root && !HasPin(download) ? 404 : 503, cid);
        if (!found.Peer.IsEmpty)
            (download.WasRelayed, download.LikelyPeer) = (true, found.Peer);
        return new(found.Data.ToByteArray(), found.Data.Length, null);
    }

    private async Task<HashedBlock> ReadAtAsync(
        ContentHolder holder, Download download, Cid cid, bool maySkip, CancellationToken cancellationToken)
    {
        try
        {
            using var response = await client.SendAsync(
                holder, HolderClient.CreateRequest(HttpMethod.Get, cid, "?format=raw"), cancellationToken);
            if ((int)response.StatusCode == 410)
                throw ContentException.CreateDenied();
            if ((int)response.StatusCode == 200
                && await ReadBodyAsync(holder, download, response, cid, maySkip, cancellationToken) is { } block)
            {
                return block;
            }
        }
        catch (HolderException)
        {
            // The peer may know a better reason, such as its version.
            await client.RequireWholeAsync(holder, download, cancellationToken);
            throw;
        }

        throw await client.ExplainMissAsync(holder, download, cancellationToken);
    }

    /// <summary>Returns the block in a response; null if it does not match its CID.</summary>
    private async Task<HashedBlock?> ReadBodyAsync(
        ContentHolder holder, Download download, HttpResponseMessage response, Cid cid, bool maySkip, CancellationToken cancellationToken)
    {
        var length = response.Content.Headers.ContentLength
            ?? throw HolderException.CreateUnavailable(holder, "its IPFS daemon sent a block without its length");
        var room = length <= MaxBlockBytes ? cache.TryReserve(length) : null;
        if (room is null && maySkip && length > 0)
            return new(null, length, null);
        if (length > MaxBlockBytes)
            throw new ContentException(501, $"the block {cid} has more than {MaxBlockBytes >> 20} MiB: read it with the IPFS daemon");
        try
        {
            var bytes = GC.AllocateUninitializedArray<byte>((int)length);
            await using var body = await client.OpenBodyAsync(response, cancellationToken);
            await body.ReadExactlyAsync(bytes, cancellationToken);

            var matches = BlockHash.Matches(cid, bytes);
            if (matches == false)
                return null;

            // A few hash functions are known only to Kubo.
            if (matches is null && !await HashesAsync(holder, download, cancellationToken))
                throw new HolderException(holder, HolderFault.Unsupported, "needs the setting Datastore.HashOnRead for this hash function");
            (var block, room) = (new HashedBlock(bytes, length, room), null);
            return block;
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            throw HolderException.CreateUnavailable(holder, error.Message);
        }
        finally
        {
            room?.Dispose();
        }
    }
}
