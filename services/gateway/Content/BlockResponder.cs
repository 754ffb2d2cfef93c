using Cluster.Contracts;
using Cluster.Gateway.Content.Holders;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Hosting;
using Google.Protobuf;
using Ipld;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace Cluster.Gateway.Content;

/// <summary>Sends single blocks, because IPFS clients request each block of a file by its own CID. Thread-safe.</summary>
internal sealed class BlockResponder(HolderFinder holders, TimeProvider timeProvider)
{
    public const string RawType = "application/vnd.ipld.raw";
    public const string CarType = "application/vnd.ipld.car";

    // The peer that had the previous block of a connection probably has the next one.
    private readonly ExpiringCache<string, ByteString> _lastPeers = new(TimeSpan.FromMinutes(1), timeProvider);

    /// <summary>Returns whether a CID contains its own bytes and links to nothing.</summary>
    public static bool IsInline(Cid cid) => cid.Codec == Multicodec.Raw && cid.Multihash.Code == MultihashCode.Identity;

    /// <summary>Sends a CID for which <see cref="IsInline"/> holds. A CAR omits such blocks, so it has only its header.</summary>
    public static async ValueTask SendInlineAsync(RequestContext context, ContentRequest request, bool asCar)
    {
        var cid = request.Cid;
        if (!asCar)
        {
            await SendAsync(context, request, cid, cid.Multihash.Digest.ToArray());
            return;
        }

        using var car = new MemoryStream();
        await CarWriter.WriteHeaderAsync(car, [cid], context.Aborted);
        await SendAsync(context, request, car.ToArray(), $"{CarType}; version=1; order=dfs; dups=n", $"{cid}.car", $"\"{cid}.car\"");
    }

    /// <summary>Searches for a block and sends it.</summary>
    /// <exception cref="ContentException">No peer has it, or too many searches are made.</exception>
    public async Task SearchAsync(RequestContext context, ContentRequest request, Cid cid)
    {
        var connection = context.Features.Get<IHttpConnectionFeature>()?.ConnectionId ?? "";
        var likelyPeer = _lastPeers.TryGet(connection, out var last) ? last : ByteString.Empty;
        var block = await holders.SearchBlockAsync(new() { Cid = cid.ToByteString(), LikelyPeer = likelyPeer }, context.Aborted);
        if (block.Throttled)
            throw new ContentException(429, "this peer searches for too many blocks: try again later, or request a CAR of the root");
        if (!block.HasData)
            throw new ContentException(404, $"no peer of this cluster has the block {cid}");
        if (!block.Peer.IsEmpty)
        {
            ContentMetrics.Relays.Add(1);
            if (block.Peer != likelyPeer)
                _lastPeers.Set(connection, block.Peer, timeProvider.GetTimestamp());
        }

        await SendAsync(context, request, cid, block.Data.Memory);
    }

    private static ValueTask SendAsync(RequestContext context, ContentRequest request, Cid cid, ReadOnlyMemory<byte> block) =>
        SendAsync(context, request, block, RawType, $"{cid}.bin", $"\"{cid}.raw\"");

    private static async ValueTask SendAsync(
        RequestContext context, ContentRequest request, ReadOnlyMemory<byte> data, string type, string fileName, string etag)
    {
        var (status, offset, length) = FileSelection.FromHeaders(context.RequestHeaders, etag, data.Length);
        context.SendEmpty(status, json: false);
        var headers = context.ResponseHeaders;
        headers.ContentLength = status == 304 ? null : length;
        headers.ContentType = type;
        headers.ContentDisposition = $"attachment; filename=\"{fileName}\"";
        headers.XContentTypeOptions = "nosniff";
        headers.AcceptRanges = "bytes";
        headers.ETag = etag;
        headers.CacheControl = request.IsSite ? ResponseRules.SiteCaching : "public, max-age=29030400, immutable";
        headers["X-Ipfs-Path"] = request.Prefix + request.Path;
        if (!request.IsSite)
            headers["X-Ipfs-Roots"] = request.Cid.ToString();
        if (status is 206 or 416)
        {
            var range = status == 206 ? new ContentRangeHeaderValue(offset, offset + length - 1, data.Length) : new(data.Length);
            headers.ContentRange = range.ToString();
        }

        if (context.Method == "HEAD")
            return;
        for (var rest = data.Slice((int)offset, (int)length); !rest.IsEmpty; rest = rest[Math.Min(rest.Length, BudgetLease.FreeBytes)..])
        {
            var part = rest[..Math.Min(rest.Length, BudgetLease.FreeBytes)];
            context.Count(part.Length);
            await context.Output.WriteAsync(part, context.Aborted);
        }
    }
}
