using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Contracts;
using Google.Protobuf;
using GoRpc;
using GoRpc.Msgpack;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>The methods of <c>IPFSConnector</c> that others may call.</summary>
internal static class IpfsConnectorRpcApi
{
    private static readonly TimeSpan CallDeadline = TimeSpan.FromSeconds(60);

    internal static IEnumerable<RpcMethod> Of(PeerRpcDependencies parts) =>
    [
        new DuplexStreamingMethod<NodeWithMeta, bool>(
            Id("BlockStream"), RpcPolicy.Trusted, ReadBlock, static (output, _) => EmptyCodec.Write(output),
            (_, blocks, token) => StoreAsync(parts, blocks, token))
        {
            GetCause = static error => error.GetCause().ToName(),
        },
        new UnaryMethod<ByteString, bool>(
            Id("AbortUpload"), RpcPolicy.Trusted, static (ref MsgpackReader reader) => ByteString.CopyFrom(reader.Raw()),
            static (output, _) => EmptyCodec.Write(output), EmptyCodec.Write,
            async (_, uploadId, token) =>
            {
                await parts.Daemon.AbortUploadAsync(uploadId, token);
                return true;
            },
            CallDeadline),
        new UnaryMethod<bool, IpfsRepoStat>(
            Id("RepoStat"), RpcPolicy.Trusted, EmptyCodec.Read, IpfsCodec.Write, static output => IpfsCodec.Write(output, default(IpfsRepoStat)),
            async (_, _, token) =>
            {
                var stat = await parts.Daemon.RepoStatAsync(token);
                return new IpfsRepoStat(stat.RepoSize, stat.StorageMax);
            },
            CallDeadline),
        new UnaryMethod<bool, IReadOnlyList<PeerId>>(
            Id("SwarmPeers"), RpcPolicy.Trusted, EmptyCodec.Read, static (output, peers) => output.List(peers, static (to, peer) => to.Peer(peer)),
            static output => output.Nil(),
            async (_, _, token) => ToPeers(await parts.Daemon.SwarmPeersAsync(token)), CallDeadline),
    ];

    private static ServiceId Id(string method) => new("IPFSConnector", method);

    private static NodeWithMeta ReadBlock(ref MsgpackReader reader)
    {
        var block = IpfsCodec.ReadBlock(ref reader, ArrayPool<byte>.Shared);
        return block.Cid.IsDefined || block.End is not null ? block : throw new MsgpackException("a block without a CID");
    }

    private static V1.UploadEnd ParseEnd(byte[] end)
    {
        try
        {
            return V1.UploadEnd.Parser.ParseFrom(end);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new MsgpackException($"the end of the blocks is invalid: {e.Message}");
        }
    }

    private static PeerId[] ToPeers(IReadOnlyList<string> daemons)
    {
        var peers = new List<PeerId>(daemons.Count);
        foreach (var daemon in daemons)
        {
            // An invalid id has no binary form.
            if (PeerId.TryParse(daemon, out var peer, out _))
                peers.Add(peer);
        }

        return [.. peers];
    }

    /// <summary>Stores blocks as they arrive; reads the next when the IPFS daemon accepts it. Responds only at the end, with a reply if it has pinned them.</summary>
    private static async IAsyncEnumerable<bool> StoreAsync(
        PeerRpcDependencies parts, IAsyncEnumerable<NodeWithMeta> blocks, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var source = blocks.GetAsyncEnumerator(cancellationToken);
        if (!await source.MoveNextAsync())
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "BlockStream: no blocks to peek in blocks channel");
        V1.UploadEnd? end = null;
        if (await parts.Daemon.PutBlocksAsync(OneByOneAsync(source, received => end = received), () => end, static _ => { }, cancellationToken))
            yield return true;
    }

    private static async IAsyncEnumerable<IReadOnlyList<V1.Block>> OneByOneAsync(IAsyncEnumerator<NodeWithMeta> source, Action<V1.UploadEnd> ended)
    {
        do
        {
            if (source.Current.End is { } end)
            {
                ended(ParseEnd(end));
                continue;
            }

            var (cid, data, _) = source.Current;
            try
            {
                yield return [new V1.Block { Cid = cid.ToByteString(), Data = UnsafeByteOperations.UnsafeWrap(data ?? ReadOnlyMemory<byte>.Empty) }];
            }
            finally
            {
                if (data is { } pooled && MemoryMarshal.TryGetArray(pooled, out var segment))
                    ArrayPool<byte>.Shared.Return(segment.Array!);
            }
        }
        while (await source.MoveNextAsync());
    }
}
