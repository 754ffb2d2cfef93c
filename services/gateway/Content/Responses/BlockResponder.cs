using Cluster.Gateway.Content.Reading;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Hosting;
using Google.Protobuf;
using Ipld;
using Microsoft.AspNetCore.Http.Features;

namespace Cluster.Gateway.Content.Responses;

/// <summary>Sends single blocks, because IPFS clients request each block of a file by its own CID. Thread-safe.</summary>
internal sealed class BlockResponder(BlockReader blocks, ContentRelay relay, TimeProvider timeProvider)
{
    // The peer that had the previous block of a connection probably has the next one.
    private readonly ExpiringCache<string, ByteString> _lastPeers = new(TimeSpan.FromMinutes(1), timeProvider);

    /// <summary>Returns whether a CID contains its own bytes and links to nothing.</summary>
    public static bool IsInline(Cid cid) => cid.Codec == Multicodec.Raw && cid.Multihash.Code == MultihashCode.Identity;

    /// <summary>Sends the CAR of a root for which <see cref="IsInline"/> holds. A CAR omits such blocks, so this is a header.</summary>
    public static async Task SendInlineCarAsync(Download download)
    {
        var context = download.Context;
        var cid = download.Root;
        var wantsDuplicates = context.GetParameter("car-dups") is { Length: > 0 } parameter
            ? parameter == "y"
            : context.RequestHeaders.Accept.ToString().Contains("dups=y", StringComparison.Ordinal);
        using var car = new MemoryStream();
        await CarWriter.WriteHeaderAsync(car, [cid], context.Aborted);
        var type = $"{ResponseFormats.CarType}; version=1; order=dfs; dups={(wantsDuplicates ? 'y' : 'n')}";
        var (_, offset, length) = Begin(download, type, $"{cid}.car", $"\"{cid}.car\"", car.Length, cid.ToString());
        await ResponseBody.SendAsync(context, car.GetBuffer().AsMemory((int)offset, (int)length));
    }

    /// <summary>Reads a block and sends it.</summary>
    /// <exception cref="ContentException">No peer delivers it.</exception>
    public async Task SendAsync(Download download, Cid cid, string roots)
    {
        var context = download.Context;
        var connection = context.Features.Get<IHttpConnectionFeature>()?.ConnectionId ?? "";
        var likelyPeer = download.LikelyPeer = _lastPeers.TryGet(connection, out var last) ? last : ByteString.Empty;
        using var block = await blocks.ReadAsync(download, cid, maySkip: true, context.Aborted);
        if (download.LikelyPeer != likelyPeer)
            _lastPeers.Set(connection, download.LikelyPeer, timeProvider.GetTimestamp());
        var (_, offset, length) = Begin(download, ResponseFormats.RawType, $"{cid}.bin", $"\"{cid}.raw\"", block.Length, roots);
        if (block.Bytes is not null)
            await ResponseBody.SendAsync(context, block.Bytes.AsMemory((int)offset, (int)length));
        else if (context.Method != "HEAD" && length > 0)
            await relay.SendAsync(download, cid, offset, length);
    }

    private static FileSelection Begin(Download download, string type, string fileName, string etag, long size, string roots)
    {
        var selection = FileSelection.FromHeaders(download.Context.RequestHeaders, etag, size, takesFirstRange: true);
        ContentHeaders.SetRange(ContentHeaders.Begin(download, selection.Status, type, etag, roots), selection, size);
        ContentHeaders.SetAttachment(download, fileName);
        return selection;
    }
}
