using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Content;

/// <summary>
/// Serves <c>ReadNodes</c>. A block is requested only after a link to it has been read, so a caller learns nothing about the blocks of
/// other pins. Blocks are passed on as they arrive, so the memory does not grow with their number.
/// </summary>
internal sealed class NodeReader(ServiceClients peer)
{
    private const int MaxCount = 8192;
    private const int MaxBatch = 512;
    private const int MaxResponseBytes = 1 << 20;

    /// <summary>Returns the blocks of a request, if it is valid.</summary>
    public static List<(Cid Cid, NodeForm Form)> Parse(ReadNodesRequest request) => request.Nodes.Count > MaxCount
        ? throw ApiStatus.InvalidArgument("nodes", $"name at most {MaxCount} blocks")
        : [.. request.Nodes.Select(static node => Cid.TryFromBytes(node.Cid.Span, out var cid, out _) && Enum.IsDefined(node.Form)
            ? (cid, node.Form)
            : throw ApiStatus.InvalidArgument("nodes", "each needs a CID in binary form, and a known form"))];

    public async IAsyncEnumerable<ReadNodesResponse> ReadAsync(
        Cid root, List<(Cid Cid, NodeForm Form)> wanted, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var unlinked = wanted.Select(static node => node.Cid).Where(cid => cid.ToV1() != root.ToV1()).ToHashSet();
        for (var start = 0; start < wanted.Count;)
        {
            var batch = wanted.Skip(start).TakeWhile(node => !unlinked.Contains(node.Cid)).Take(MaxBatch).ToList();
            if (batch.Count == 0)
                throw ApiStatus.InvalidArgument("nodes", "each must be the root of the pin, or be linked by an earlier one");
            var unanswered = Enumerable.Range(0, batch.Count).ToHashSet();
            await foreach (var items in FetchAsync(root, batch.ConvertAll(static node => node.Cid), cancellationToken))
            {
                var response = new ReadNodesResponse();
                var bytes = 0;
                foreach (var (index, block) in items)
                {
                    var (cid, form) = batch[index];
                    unanswered.Remove(index);
                    if (unlinked.Count > 0)
                        unlinked.ExceptWith(ReadLinks(cid, block));
                    if (form == NodeForm.Passed)
                        continue;
                    var node = form == NodeForm.Outline ? CreateOutline(cid, block) : new() { Block = block };
                    node.Index = start + index;
                    if (bytes > 0 && bytes + node.Block.Length > MaxResponseBytes)
                    {
                        yield return response;
                        response = new();
                        bytes = 0;
                    }

                    response.Nodes.Add(node);
                    bytes += node.Block.Length;
                }

                if (response.Nodes.Count > 0)
                    yield return response;
            }

            if (unanswered.Count > 0)
                yield return new() { Nodes = { unanswered.Select(index => DescribeMissing(root, batch[index], start + index)) } };
            start += batch.Count;
        }
    }

    private static ContentNode DescribeMissing(Cid root, (Cid Cid, NodeForm Form) node, int index) =>
        node.Form != NodeForm.Passed && node.Cid.ToV1() != root.ToV1()
            ? new() { Index = index, Missing = true }
            : throw ApiStatus.Create(
                StatusCode.Unavailable,
                ErrorCause.NoCopyAvailable,
                $"no reachable peer has a sound copy of the block {node.Cid} of {root}");

    /// <summary>A malformed block leads nowhere.</summary>
    private static IEnumerable<Cid> ReadLinks(Cid cid, ByteString block)
    {
        try
        {
            return BlockLinks.Read(cid.Codec, block.Span) ?? [];
        }
        catch (IpldDecodeException)
        {
            return [];
        }
    }

    private static ContentNode CreateOutline(Cid cid, ByteString block)
    {
        if (cid.Codec == Multicodec.Raw)
            return Omit(block.Span, []);
        try
        {
            if (cid.Codec == Multicodec.DagPb && FileNode.Parse(cid, block.ToByteArray()) is { IsFile: true } file)
                return Omit(file.Data.Span, DagPbNode.Encode(file.Links, (file.Fields with { Data = null }).Encode()));
        }
        catch (IpldDecodeException)
        {
            // It is no file, so it is sent whole, and the client can say which entry is malformed.
        }

        return new() { Block = block };
    }

    private static ContentNode Omit(ReadOnlySpan<byte> data, byte[] rest) => new()
    {
        Block = UnsafeByteOperations.UnsafeWrap(rest),
        OmittedBytes = data.Length,
        OmittedSha256 = UnsafeByteOperations.UnsafeWrap(SHA256.HashData(data)),
    };

    /// <summary>Streams the blocks that a peer has, with their positions. An inline block is a part of its CID.</summary>
    private async IAsyncEnumerable<IEnumerable<(int Index, ByteString Block)>> FetchAsync(
        Cid root, List<Cid> cids, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var byKind = cids.Index().ToLookup(static each => each.Item.Multihash.Code == MultihashCode.Identity);
        yield return byKind[true].Select(static each => (each.Index, ByteString.CopyFrom(each.Item.Multihash.Digest.ToArray())));
        var stored = byKind[false].ToList();
        if (stored.Count == 0)
            yield break;
        var request = new V1.FetchBlocksRequest { Pin = root.ToByteString() };
        request.Cids.Add(stored.Select(static each => each.Item.ToByteString()));
        var service = new V1.ClusterBlockService.ClusterBlockServiceClient(peer.Consensus);
        await foreach (var response in peer.ReadAsync(service.FetchBlocks, request, cancellationToken))
            yield return response.Items.Select(item => (stored[item.Index].Index, item.Data));
    }
}
