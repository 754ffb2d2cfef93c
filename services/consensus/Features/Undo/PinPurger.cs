using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Undo;

/// <summary>Both sides of a purge: each peer ends the grace of a removed pin and forgets its record. Thread-safe.</summary>
public sealed class PinPurger(
    IPeerCalls calls, IConsensus consensus, KnownMembers known, RemovedPinReader reader, PinPlanner planner,
    V1.GraceService.GraceServiceClient tracker, ClusterOptions options, TimeProvider timeProvider)
{
    private const string NotTrusted = "it does not trust the contacted peer";

    private static readonly TimeSpan RemovalTimeout = TimeSpan.FromSeconds(10);

    public static PeerMethod<V1.EndGraceRequest, V1.EndGraceResponse> Method { get; } = new()
    {
        Protocol = "/cluster-micro/purge/1.0.0",
        Request = FrameCodec.Of(V1.EndGraceRequest.Parser),
        Response = FrameCodec.Of(V1.EndGraceResponse.Parser),
        MaxStreamsPerPeer = 16,
        Refusal = new(NotTrusted, static _ => new() { Error = NotTrusted }, static response => response.Error == NotTrusted),
    };

    /// <summary>Purges a CID on the peerset, the known members and its former allocations, and returns the result of each peer.</summary>
    /// <exception cref="ClusterException">The CID is in the pinset.</exception>
    public async Task<V1.PurgeResponse> PurgeAsync(Cid cid, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        if (consensus.State.Contains(cid))
            throw new ClusterException(ClusterErrorKind.InvalidArgument, $"{cid} is in the pinset; unpin it first");

        // Other peers may keep content of which this one has no record.
        var parts = consensus.State.History.Find(cid) is { } root ? await reader.GetPurgedAsync(root, cancellationToken) : [];
        Cid[] cids = [.. parts.Select(part => part.Pin.Cid).DefaultIfEmpty(cid)];
        var peers = (await consensus.PeersAsync(cancellationToken)).Append(calls.LocalPeer)
            .Union((await known.GetQuorumAsync(cancellationToken)).Members)
            .Union(parts.SelectMany(part => part.Pin.Allocations ?? []).Where(consensus.IsMember));
        var items = await Task.WhenAll(peers.Select(peer => PurgeOnAsync(peer, cids, cancellationToken)));

        // A repetition needs the records to find the parts and the absent peers.
        if (items.All(item => item.Result.Error.Length == 0))
            consensus.State.History.Forget(cids);
        return new V1.PurgeResponse { Items = { items } };
    }

    /// <summary>Purges CIDs on this peer. If it is the caller, it keeps their records until all peers have succeeded.</summary>
    public async Task<V1.EndGraceResponse> HandleAsync(PeerId caller, V1.EndGraceRequest request, CancellationToken cancellationToken)
    {
        if (caller == calls.LocalPeer)
            return await EndGraceAsync(request, cancellationToken);
        Cid[] cids = [.. request.Cids.Select(cid => cid.ToCid())];
        if (!await WaitUntilRemovedAsync(cids, cancellationToken))
            return new V1.EndGraceResponse { Error = "its pinset still has the pin" };
        var response = await EndGraceAsync(request, cancellationToken);
        if (response.Error.Length == 0)
            consensus.State.History.Forget(cids);
        return response;
    }

    private async Task<V1.PurgeResponse.Types.Item> PurgeOnAsync(PeerId peer, Cid[] cids, CancellationToken cancellationToken)
    {
        var total = new V1.EndGraceResponse();
        var item = new V1.PurgeResponse.Types.Item { Peer = peer.ToByteString(), Result = total };
        foreach (var chunk in cids.Chunk(CopyLimits.MaxCids).TakeWhile(_ => total.Error.Length == 0))
        {
            var request = new V1.EndGraceRequest { Cids = { chunk.Select(cid => cid.ToByteString()) } };
            var result = await calls.CallAsync(peer, Method, request, cancellationToken);

            // A version without the protocol keeps nothing after an unpin, so it has nothing to purge.
            if (result.Succeeded)
            {
                total.Ended += result.Value.Ended;
                total.Error = result.Value.Error;
            }
            else if (result.Error.Kind != PeerFailure.Unsupported)
            {
                total.Error = result.Error.Message;
                item.Unreachable = result.Error.Kind is PeerFailure.Unreachable or PeerFailure.TimedOut;
            }
        }

        return item;
    }

    /// <summary>Waits for an unpin that its purge has overtaken. Returns false if it does not arrive.</summary>
    private async Task<bool> WaitUntilRemovedAsync(Cid[] cids, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(RemovalTimeout, timeProvider, cancellationToken);
        while (!deadline.Token.IsCancellationRequested)
        {
            var seen = consensus.State.Totals.Sequence;
            if (!cids.Any(consensus.State.Contains))
                return true;
            await consensus.State.WaitForChangeAsync(seen, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return false;
    }

    private async Task<V1.EndGraceResponse> EndGraceAsync(V1.EndGraceRequest request, CancellationToken cancellationToken)
    {
        // The error also keeps the records, which a restore needs.
        if (options.MinRetention > TimeSpan.Zero)
            return new V1.EndGraceResponse { Error = "it keeps removed content for replicas.min_retention" };

        // Lookups see a removal before the published totals do.
        using (var snapshot = consensus.State.CreateSnapshot())
            request.Sequence = snapshot.Totals.Sequence;
        try
        {
            return await tracker.EndGraceAsync(request, cancellationToken: cancellationToken);
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            return new V1.EndGraceResponse { Error = GrpcErrors.ToCluster(error, "tracker").Message };
        }
    }
}
