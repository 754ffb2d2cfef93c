using System.Collections.Concurrent;
using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerRpc;
using Cluster.Contracts;
using Google.Protobuf;
using Grpc.Core;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>Passes the blocks of the gateway's uploads on to other peers, and reports their progress. Thread-safe.</summary>
/// <param name="getDaemon">Returns the way to the IPFS daemon of a peer.</param>
/// <param name="isBelieved">Returns whether the word of a peer on its copy counts.</param>
/// <param name="timeProvider">The clock.</param>
/// <param name="logger">Logs the unexpected errors of a destination.</param>
internal sealed class UploadRelay(
    Func<PeerId, IIpfsConnector> getDaemon, Func<PeerId, bool> isBelieved, TimeProvider timeProvider, ILogger logger)
{
    private readonly ConcurrentDictionary<ByteString, BlockFanOut> _running = new();

    /// <summary>Serves one call of <c>PutBlocks</c>.</summary>
    public async Task RelayAsync(
        IAsyncStreamReader<PutBlocksMessage> requests, IServerStreamWriter<V1.NetworkPutBlocksResponse> responses,
        CancellationToken cancellationToken)
    {
        if (!await requests.MoveNext(cancellationToken) || requests.Current.Peers.Count == 0)
            throw new ClusterException(ClusterErrorKind.InvalidArgument, "the first message must contain at least one peer");
        var id = requests.Current.UploadId;
        var peers = requests.Current.Peers.Select(IdentifierMapper.ToPeerId).Distinct().Select(peer => (peer, getDaemon(peer))).ToList();
        await using var fan = new BlockFanOut(peers, timeProvider, logger, cancellationToken)
        {
            ReportsProgress = !id.IsEmpty,
            IsBelieved = isBelieved,
        };
        if (!id.IsEmpty)
            _running[id] = fan;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var reporting = fan.ReportAsync(response => responses.WriteAsync(response, cancellationToken), ending.Token);
        var forwarding = ForwardAsync(requests, fan, ending.Token);
        try
        {
            // The reports end first if all destinations have failed.
            await await Task.WhenAny(forwarding, reporting);
            await reporting;
        }
        finally
        {
            _running.TryRemove(KeyValuePair.Create(id, fan));

            // The server gives the HTTP/2 stream to the next call, whose request a read that is still waiting would take.
            await ending.CancelAsync();
            await Task.WhenAll(forwarding, reporting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Stops sending a running upload to one peer.</summary>
    public Task DropAsync(V1.DropDestinationRequest request) =>
        _running.TryGetValue(request.UploadId, out var fan) ? fan.DropAsync(request.Peer.ToPeerId()) : Task.CompletedTask;

    private static async Task ForwardAsync(
        IAsyncStreamReader<PutBlocksMessage> requests, BlockFanOut fan, CancellationToken cancellationToken)
    {
        V1.UploadEnd? end;
        do
        {
            end = requests.Current.End;
            await fan.PutAsync(requests.Current.Blocks, cancellationToken);
        }
        while (await requests.MoveNext(cancellationToken));
        fan.Complete(end);
    }
}
