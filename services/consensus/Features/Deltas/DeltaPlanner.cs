using Cluster.Consensus.Census;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Consensus.Serving;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Model.PinningService;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Deltas;

/// <summary>Finds the base and the pieces that an upload can rely on, and the peers that have them. Thread-safe.</summary>
internal sealed class DeltaPlanner(
    IConsensus consensus,
    PinPlanner planner,
    UploadStore uploads,
    ICopyCensus census,
    IPeerCalls calls,
    SharedCatchUp catchUp,
    TimeProvider timeProvider)
{
    /// <summary>A base that was added a moment ago is pinned before its trackers know it, so it is counted a few times.</summary>
    private const int MaxCounts = 5;

    private static readonly TimeSpan RecountDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(2);

    /// <exception cref="ClusterException">The caller does not keep the base, or must send everything.</exception>
    public async Task<V1.DeltaPlan> PlanAsync(PinScope scope, V1.PlanDeltaRequest request, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();

        // Behind a load balancer, another peer may have accepted the base or the last piece a moment ago.
        await Task.WhenAll(catchUp.WaitAsync(cancellationToken), ThrowIfAnyPeerIsOlderAsync(cancellationToken));
        using var snapshot = consensus.State.CreateSnapshot();
        var sent = uploads.ListUsablePieces(snapshot, scope, request.Upload);
        var counted = await census.CountAsync(sent.Select(static piece => piece.Cid), cancellationToken);
        sent.RemoveAll(piece => counted.GetValueOrDefault(piece.Cid)?.Copies.Any(static copy => copy.State == CopyState.Damaged) == true);
        var plan = new V1.DeltaPlan { Pieces = { sent.Select(static piece => piece.Cid.ToByteString()) } };
        plan.PieceBytes.Add(sent.Select(UploadPiece.GetSize));

        // A client that has missed the response repeats its request, and by then its pieces are gone.
        var root = BaseRule.Find(snapshot, scope, request.Root.ToOptionalCid());
        if (IsSound(await CountAsync(root, cancellationToken)))
            return new(plan) { Base = request.Root, PreferredPeers = { ListHolders(root) } };

        var chosen = !request.Base.IsEmpty ? BaseRule.Get(snapshot, scope, request.Base.ToCid())
            : request.BaseName.Length > 0 ? BaseRule.FindByName(snapshot, scope.Owner, request.BaseName)
            : null;
        var copies = await CountPatientlyAsync(chosen, cancellationToken);
        var usable = IsSound(copies) ? chosen : null;
        return new(plan)
        {
            Base = (usable?.Cid ?? default).ToByteString(),
            DamagedBase = (copies.Contains(CopyState.Damaged) ? chosen!.Cid : default).ToByteString(),
            PreferredPeers = { ListHolders(sent is [.., var last] ? snapshot.Find(last.Cid) : usable) },
        };
    }

    private IEnumerable<Google.Protobuf.ByteString> ListHolders(Pin? pin) => (pin?.Allocations?.Except(pin.LeavingPeers) ?? [])
        .Where(peer => peer == calls.LocalPeer || calls.IsConnected(peer)).Select(static peer => peer.ToByteString());

    /// <summary>Returns whether a pin has a good copy and no damaged one, whose blocks the new content would inherit.</summary>
    private static bool IsSound(HashSet<CopyState> copies) => copies.Contains(CopyState.Good) && !copies.Contains(CopyState.Damaged);

    private async Task<HashSet<CopyState>> CountPatientlyAsync(Pin? pin, CancellationToken cancellationToken)
    {
        var copies = await CountAsync(pin, cancellationToken);
        for (var counts = 1; counts < MaxCounts && copies.Contains(CopyState.Waiting) && !copies.Contains(CopyState.Good); counts++)
        {
            await Task.Delay(RecountDelay, timeProvider, cancellationToken);
            copies = await CountAsync(pin, cancellationToken);
        }

        return copies;
    }

    /// <summary>Returns the states of the copies on trusted peers; none for a pin that cannot be a base.</summary>
    private async Task<HashSet<CopyState>> CountAsync(Pin? pin, CancellationToken cancellationToken)
    {
        var states = new HashSet<CopyState>();
        if (BaseRule.IsWhole(pin) && consensus.State.Sites.Current.FindDenial(pin!.Cid) is null)
            await census.TakeAsync(new CensusQuery { Cids = [pin.Cid], StartsWithHolders = true }, VisitAsync, cancellationToken);
        return states;

        ValueTask<bool> VisitAsync(PinCensus counted)
        {
            states.UnionWith(counted.Copies.Where(copy => consensus.IsTrusted(copy.Peer)).Select(static copy => copy.State));
            return new(true);
        }
    }

    /// <summary>A peer of v1.1.6 would charge each version whole, and could give up the request at the quota.</summary>
    private async Task ThrowIfAnyPeerIsOlderAsync(CancellationToken cancellationToken)
    {
        var peers = (await consensus.PeersAsync(cancellationToken))
            .Where(peer => peer != calls.LocalPeer && consensus.IsTrusted(peer) && calls.IsConnected(peer));
        if ((await Task.WhenAll(peers.Select(peer => IsOlderAsync(peer, cancellationToken)))).Contains(true))
            throw DeltaErrors.NeedsFullUpload("a peer of the cluster runs an older release");
    }

    private async Task<bool> IsOlderAsync(PeerId peer, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ProbeTimeout, timeProvider, cancellationToken);
        try
        {
            return await calls.StreamAsync(peer, BlockListHandler.Method, new(), deadline.Token)
                .AnyAsync(static result => result.Error?.Kind == PeerFailure.Unsupported, deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // A peer that hangs is like one that is down. Neither gives up a request.
            return false;
        }
    }
}
