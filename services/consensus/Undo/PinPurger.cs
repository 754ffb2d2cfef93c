using Cluster.Consensus.Copies;
using Cluster.Consensus.PeerRpc;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Undo;

/// <summary>Both sides of a purge: each peer ends the grace of a removed pin and forgets its record. Thread-safe.</summary>
public sealed class PinPurger(
    Libp2pHost host, IConsensus consensus, RemovedPinReader reader, PinPlanner planner, V1.GraceService.GraceServiceClient tracker)
    : IHostedService
{
    private const string Protocol = "/cluster-micro/purge/1.0.0";
    private const int MaxStreamsPerPeer = 16;

    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        host.Handle(Protocol, (stream, ended) => ScrubProtocols.ServeAsync(host, stream, RespondAsync, ended), MaxStreamsPerPeer);
        return Task.CompletedTask;
    }

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Purges a CID on the peerset and on its former allocations, and returns the result of each peer.</summary>
    /// <exception cref="ClusterException">The CID is in the pinset.</exception>
    public async Task<V1.PurgeResponse> PurgeAsync(Cid cid, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        if (consensus.State.Contains(cid))
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"{cid} is in the pinset; unpin it first");

        // Other peers may keep content of which this one has no record.
        var parts = consensus.State.History.Find(cid) is { } root ? await reader.GetPartsAsync(root, cancellationToken) : [];
        Cid[] cids = [.. parts.Select(part => part.Pin.Cid).DefaultIfEmpty(cid)];
        var peers = (await consensus.PeersAsync(cancellationToken)).Append(host.Id)
            .Union(parts.SelectMany(part => part.Pin.Allocations ?? []).Where(consensus.IsMember));
        var items = await Task.WhenAll(peers.Select(async peer => new V1.PurgeResponse.Types.Item
        {
            Peer = peer.ToByteString(),
            Result = await PurgeOnAsync(peer, cids, cancellationToken),
        }));

        // A repetition needs the records to find the parts and the absent peers.
        if (items.All(item => item.Result.Error.Length == 0))
            consensus.State.History.Forget(cids);
        return new V1.PurgeResponse { Items = { items } };
    }

    private async Task<V1.EndGraceResponse> PurgeOnAsync(PeerId peer, Cid[] cids, CancellationToken cancellationToken)
    {
        var total = new V1.EndGraceResponse();
        foreach (var chunk in cids.Chunk(CopyLimits.MaxCids).TakeWhile(_ => total.Error.Length == 0))
        {
            var request = new V1.EndGraceRequest { Cids = { chunk.Select(cid => cid.ToByteString()) } };
            var result = await (peer == host.Id ? EndGraceAsync(request, cancellationToken) : SendAsync(peer, request, cancellationToken));
            (total.Ended, total.Error) = (total.Ended + result.Ended, result.Error);
        }

        return total;
    }

    private async Task<V1.EndGraceResponse> SendAsync(PeerId peer, V1.EndGraceRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var bytes = await ScrubProtocols.RequestAsync(host, peer, Protocol, request, cancellationToken);
            return V1.EndGraceResponse.Parser.ParseFrom(bytes);
        }
        catch (ProtocolNotSupportedException)
        {
            // Its version keeps nothing after an unpin.
            return new V1.EndGraceResponse();
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            return new V1.EndGraceResponse { Error = PeerRpcErrors.ToClusterException(error).Message };
        }
    }

    private async Task<IMessage> RespondAsync(PeerId caller, byte[] bytes, CancellationToken cancellationToken)
    {
        if (!consensus.IsTrusted(caller))
            return new V1.EndGraceResponse { Error = "it does not trust the contacted peer" };
        var request = V1.EndGraceRequest.Parser.ParseFrom(bytes);
        Cid[] cids = [.. request.Cids.Select(cid => cid.ToCid())];
        if (!await WaitUntilRemovedAsync(cids, cancellationToken))
            return new V1.EndGraceResponse { Error = "its pinset still has the pin" };
        var response = await EndGraceAsync(request, cancellationToken);
        if (response.Error.Length == 0)
            consensus.State.History.Forget(cids);
        return response;
    }

    /// <summary>Waits for an unpin that its purge has overtaken. Returns false if it does not arrive.</summary>
    private async Task<bool> WaitUntilRemovedAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(RemovalTimeout, host.Options.Time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        while (!ended.IsCancellationRequested)
        {
            var seen = consensus.State.Totals.Sequence;
            if (!cids.Any(consensus.State.Contains))
                return true;
            await consensus.State.WaitForChangeAsync(seen, ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return false;
    }

    private async Task<V1.EndGraceResponse> EndGraceAsync(V1.EndGraceRequest request, CancellationToken cancellationToken)
    {
        // Lookups see a removal before the published totals do.
        using (var snapshot = consensus.State.CreateSnapshot())
            request.Sequence = snapshot.Totals.Sequence;
        try
        {
            return await tracker.EndGraceAsync(request, null, DateTime.UtcNow + ScrubProtocols.RequestTimeout, cancellationToken);
        }
        catch (RpcException error)
        {
            return new V1.EndGraceResponse { Error = GrpcErrors.ToCluster(error, "tracker").Message };
        }
    }
}
