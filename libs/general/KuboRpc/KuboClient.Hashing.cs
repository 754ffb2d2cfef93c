using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Json;
using Ipld;

namespace KuboRpc;

public sealed partial class KuboClient
{
    private const ulong PlainCbor = 0x51;
    private const ulong PlainJson = 0x0200;
    private const int MinSmallChildren = 3;
    private const int MaxMeanSmallBytes = 64 << 10;
    private const int MaxIdleBuffers = 2;

    // A new buffer for each large block would keep the garbage collector busy during a scrub.
    private readonly ConcurrentQueue<ArrayBufferWriter<byte>> _hashBuffers = new();

    /// <summary>Reads a block without fetching it, compares it with its hash, and decodes its links.</summary>
    public async Task<HashedBlock> HashBlockAsync(Cid cid, CancellationToken cancellationToken)
    {
        var buffer = _hashBuffers.TryDequeue(out var idle) ? idle : new();
        try
        {
            var state = await ReadVerifiedAsync(cid, buffer, cancellationToken);
            if (state != LocalBlockState.Read)
                return new(state, buffer.WrittenCount);
            var block = Decode(cid, buffer.WrittenSpan);
            return block.Links is null && cid.Codec != Multicodec.DagPb
                ? block with { Links = await TryGetLinksAsync(cid, cancellationToken) }
                : block;
        }
        finally
        {
            if (_hashBuffers.Count < MaxIdleBuffers)
                _hashBuffers.Enqueue(buffer);
        }
    }

    private static bool? Matches(Cid cid, ReadOnlySpan<byte> data)
    {
        try
        {
            return CidPrefix.Of(cid).Sum(cid.Codec, data) == cid;
        }
        catch (CidFormatException)
        {
            return null;
        }
    }

    private static HashedBlock Decode(Cid cid, ReadOnlySpan<byte> data)
    {
        // These two codecs have no links, but Kubo would print a map with the key "/" like one.
        var links = cid.Codec is PlainCbor or PlainJson ? [] : BlockLinks.Read(cid.Codec, data);
        return new(LocalBlockState.Read, data.Length, links?.Distinct().ToArray())
        {
            HasSmallChildren = cid.Codec == Multicodec.DagPb && links?.Count >= MinSmallChildren
                && DagPbNode.Decode(data).Links.Average(static link => (double)link.Size) < MaxMeanSmallBytes,
        };
    }

    private async Task<LocalBlockState> ReadVerifiedAsync(Cid cid, ArrayBufferWriter<byte> buffer, CancellationToken cancellationToken)
    {
        if (cid.Multihash.Code == MultihashCode.Identity)
        {
            buffer.ResetWrittenCount();
            buffer.Write(cid.Multihash.Digest);
            return LocalBlockState.Read;
        }

        var state = await InspectLocalBlockAsync(cid, buffer, cancellationToken);
        if (state == LocalBlockState.Read && Matches(cid, buffer.WrittenSpan) is { } matches)
            return matches ? state : LocalBlockState.Corrupt;
        if (state == LocalBlockState.Corrupt || (state == LocalBlockState.Missing && !await IsBlockedAsync(cid, cancellationToken)))
            return state;

        // Only Kubo can hash a block that is on its denylist, or whose hash function we lack. It does so for an export.
        if (await TryVerifyBlockedAsync(cid, KeepAsync, cancellationToken) is not null)
            return LocalBlockState.Read;
        return state == LocalBlockState.Read ? LocalBlockState.Corrupt : state;

        Task KeepAsync(KuboBlock block)
        {
            if (block.Cid.Multihash == cid.Multihash)
            {
                buffer.ResetWrittenCount();
                buffer.Write(block.Data.Span);
            }

            return Task.CompletedTask;
        }
    }

    private async Task<Cid[]?> TryGetLinksAsync(Cid cid, CancellationToken cancellationToken)
    {
        try
        {
            return [.. (await GetLinksAsync(cid, cancellationToken)).Distinct()];
        }
        catch (Exception error) when (error is JsonException or InvalidKuboResponseException
            || (error is KuboResponseException response && IsContentError(response)))
        {
            return null;
        }
    }
}
