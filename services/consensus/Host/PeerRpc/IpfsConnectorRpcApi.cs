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

    /// <summary>Well below the time after which a sender gives up a stream that does not move.</summary>
    private static readonly TimeSpan NoticeInterval = TimeSpan.FromSeconds(20);

    internal static IEnumerable<RpcMethod> Of(PeerRpcDependencies parts) =>
    [
        new DuplexStreamingMethod<NodeWithMeta, UploadReply>(
            Id("BlockStream"), RpcPolicy.Trusted, ReadBlock, UploadReplyCodec.Write, (_, blocks, token) => StoreAsync(parts, blocks, token))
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

    /// <summary>
    /// Stores blocks as they arrive, and reads the next when the IPFS daemon accepts it. The last reply says that it has pinned them. The
    /// notices before that keep a sender waiting while the upload is held back for memory or a collection, or is pinned or healed.
    /// </summary>
    private static async IAsyncEnumerable<UploadReply> StoreAsync(
        PeerRpcDependencies parts, IAsyncEnumerable<NodeWithMeta> blocks, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await using var source = blocks.GetAsyncEnumerator(ending.Token);
        if (!await source.MoveNextAsync())
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "BlockStream: no blocks to peek in blocks channel");
        var interval = source.Current.WantsNotices ? NoticeInterval : Timeout.InfiniteTimeSpan;
        V1.UploadEnd? end = null;
        var storing = parts.Uploads.ReceiveAsync(
            () => parts.Daemon.PutBlocksAsync(OneByOneAsync(source, received => end = received), () => end, static _ => { }, ending.Token));
        try
        {
            while (!await HasEndedAsync(storing, interval, parts.Time))
                yield return UploadReply.Notice;
        }
        finally
        {
            // A notice could not be sent, so the stream is broken and its error counts.
            if (!storing.IsCompleted)
            {
                await ending.CancelAsync();
                await HasEndedAsync(storing, Timeout.InfiniteTimeSpan, parts.Time);
            }
        }

        if (await storing)
            yield return UploadReply.Pinned;
    }

    private static async Task<bool> HasEndedAsync(Task task, TimeSpan timeout, TimeProvider timeProvider)
    {
        await task.WaitAsync(timeout, timeProvider).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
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
