using System.Runtime.CompilerServices;
using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerRpc.Codecs;
using Cluster.Contracts;
using Cluster.Model;
using Google.Protobuf;
using GoRpc;
using GoRpc.Msgpack;
using Ipld;
using KuboRpc;
using Libp2p;
using Libp2p.Transfers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PeerRpc;

/// <summary>The IPFS daemon of another peer, called through that peer. Resolving and reading blocks are not available to others.</summary>
internal sealed class RemoteIpfsConnector(PeerId peer, PeerRpcClient calls, TimeProvider clock) : IIpfsConnector
{
    /// <summary>As the default of <c>repogc_timeout</c>.</summary>
    private static readonly TimeSpan CollectionDeadline = TimeSpan.FromHours(24);

    private static readonly ServiceId BlockStream = new("IPFSConnector", "BlockStream");

    /// <inheritdoc/>
    public async ValueTask<V1.IpfsId> IdAsync(CancellationToken cancellationToken)
    {
        var info = await calls.CallAsync(peer, new ServiceId("Cluster", "ID"), Empty, PeerCodec.ReadPeer, null, cancellationToken);
        return info.ToMessage().Ipfs;
    }

    /// <inheritdoc/>
    public ValueTask<Cid> ResolveAsync(string path, CancellationToken cancellationToken) => throw NotSupportedRemotely("IPFSConnector.Resolve");

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> GetBlockAsync(Cid cid, CancellationToken cancellationToken) => throw NotSupportedRemotely("IPFSConnector.BlockGet");

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<V1.RepoGcKey>> RepoGcAsync(CancellationToken cancellationToken)
    {
        var collected = await calls.CallAsync(
            peer, new ServiceId("Cluster", "RepoGCLocal"), Empty, IpfsCodec.ReadGc, CollectionDeadline, cancellationToken);
        return collected.Error.Length > 0
            ? throw new ClusterException(ClusterErrorKind.Internal, collected.Error)
            : [.. (collected.Keys ?? []).Select(PeerInfoMapper.ToMessage)];
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<string>> SwarmPeersAsync(CancellationToken cancellationToken)
    {
        var peers = await calls.CallAsync(peer, new ServiceId("IPFSConnector", "SwarmPeers"), Empty, ListCodec.Peers, null, cancellationToken);
        return [.. (peers ?? []).Select(id => id.ToString())];
    }

    /// <inheritdoc/>
    public async ValueTask<V1.RepoStatResponse> RepoStatAsync(CancellationToken cancellationToken)
    {
        var stat = await calls.CallAsync(peer, new ServiceId("IPFSConnector", "RepoStat"), Empty, IpfsCodec.ReadRepoStat, null, cancellationToken);
        return new V1.RepoStatResponse { RepoSize = stat.RepoSize, StorageMax = stat.StorageMax };
    }

    /// <inheritdoc/>
    public async Task AbortUploadAsync(ByteString uploadId, CancellationToken cancellationToken) =>
        await calls.CallAsync(peer, new ServiceId("IPFSConnector", "AbortUpload"), writer => writer.Raw(uploadId.Span), ReadEmpty, null, cancellationToken);

    /// <summary>Stores blocks. The peer does not report single blocks: all are stored when its response ends without an error.</summary>
    public async Task<bool> PutBlocksAsync(
        IAsyncEnumerable<IReadOnlyList<V1.Block>> blocks, Func<V1.UploadEnd?> getEnd, Action<long> written, CancellationToken cancellationToken)
    {
        await using var place = await calls.OpenUploadAsync(peer, cancellationToken);
        long sent = 0, bytes = 0;
        var takesEnd = place.Stream.Protocol == PeerRpcClient.UploadProtocol;
        var pinned = false;

        // The notices of the peer count as progress. It judges its own IPFS daemon, and ends the stream with the reason.
        using var watch = new TransferWatch(null, clock, cancellationToken);
        watch.Follow(place.Stream.Connection.Liveness, () => place.Stream.Progress);
        var ended = false;
        try
        {
            var replies = RpcClient.StreamAsync(place.Stream, BlockStream, ArgumentsAsync(watch.Token), UploadReplyCodec.Read, watch.Token);
            await foreach (var reply in replies)
            {
                // In v1.1.6 the method has no replies; some peer may send empty ones all the same.
                pinned |= takesEnd && reply == UploadReply.Pinned;
            }

            ended = true;
        }
        catch (Exception e)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw PeerRpcErrors.ToClusterException(watch.HasFailed ? watch.ToException() : e);
        }
        finally
        {
            if (!ended)
                place.Stream.Reset();
        }

        written(sent);
        return pinned;

        async IAsyncEnumerable<Action<MsgpackWriter>> ArgumentsAsync([EnumeratorCancellation] CancellationToken token)
        {
            watch.Suspend();
            await foreach (var bunch in blocks.WithCancellation(token))
            {
                foreach (var block in bunch)
                {
                    if (!Cid.TryFromBytes(block.Cid.Span, out var cid, out var error))
                        throw new ClusterException(ClusterErrorKind.InvalidArgument, $"invalid CID of a block: {error}");
                    var value = new NodeWithMeta(cid, block.Data.Memory, (ulong)block.Data.Length) { WantsNotices = takesEnd && sent == 0 };
                    sent++;
                    bytes += block.Data.Length;

                    // The request for the next argument means that this one is sent.
                    WaitForPeer(roots: 0);
                    yield return writer => IpfsCodec.Write(writer, value);
                    watch.Suspend();
                }
            }

            // The remaining blocks are being stored; the peer responds when that is done.
            var end = getEnd();
            WaitForPeer(end?.Roots.Count ?? 0);
            if (takesEnd && end is not null)
                yield return writer => IpfsCodec.WriteEnd(writer, end.ToByteArray());
        }

        // An older peer sends no notices while it pins, which a long upload does every few minutes.
        void WaitForPeer(int roots)
        {
            watch.StuckTimeout = TransferWatch.DefaultStuckTimeout + KuboClient.GetPinningTime(bytes, sent, roots);
            watch.Resume();
        }
    }

    private static void Empty(MsgpackWriter writer) => writer.MapHeader(0);

    private static bool ReadEmpty(ref MsgpackReader reader)
    {
        reader.Skip();
        return true;
    }

    private ClusterException NotSupportedRemotely(string method) => new(
        ClusterErrorKind.NotTrusted, $"{peer}: client does not have permissions to call {method}");
}
