using Cluster.Consensus.Clients;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Status;

/// <summary>
/// Status of one CID on its allocated peers; the others are remote without a request. This peer's tracker responds with the state at the time of the request, so
/// that a client sees its own pin.
/// </summary>
public sealed class GlobalStatus(
    IConsensus consensus, IPinTracker tracker, IRemotePeers remote, LocalPeer self, PinInfoBuilder reports, IClusterDagReader dags, ClusterOptions settings,
    TimeProvider timeProvider)
{
    /// <summary>Timeout of a peer; then it is listed with an error.</summary>
    public static readonly TimeSpan PeerTimeout = TimeSpan.FromSeconds(15);

    private const int ConcurrentShards = 16;

    /// <summary>Status of a CID. For a <see cref="PinScope.Owner"/> only its own pins exist.</summary>
    public ValueTask<V1.GlobalPinInfo> StatusAsync(PinScope scope, Cid cid, bool local, CancellationToken cancellationToken) =>
        scope.Owner is { } owner ? GetOwnedAsync(owner, cid, local, recover: false, cancellationToken) : GetSharedAsync(cid, local, cancellationToken);

    /// <summary>Status of the pin that all users of a content share.</summary>
    internal ValueTask<V1.GlobalPinInfo> GetSharedAsync(Cid cid, bool local, CancellationToken cancellationToken) =>
        GetAsync(cid, local, recover: false, cancellationToken);

    /// <summary>
    /// Queues the CID again where it failed or is missing, and returns the new status. Of sharded content no peer holds more than shards: those are queued.
    /// </summary>
    public async ValueTask<V1.GlobalPinInfo> RecoverAsync(PinScope scope, Cid cid, bool local, CancellationToken cancellationToken)
    {
        if (scope.Owner is { } owner)
            return await GetOwnedAsync(owner, cid, local, recover: true, cancellationToken);
        if (consensus.State.Find(cid) is { Type: PinType.Meta } sharded)
            await RecoverShardsAsync(sharded.Reference, local, cancellationToken);
        var status = await GetAsync(cid, local, recover: true, cancellationToken);
        if (local && !status.InPinset && status.Peers.All(p => p.Status == V1.TrackerStatus.Unpinned))
            throw ClusterException.NotPinned();
        return status;
    }

    private async ValueTask<V1.GlobalPinInfo> GetOwnedAsync(string owner, Cid cid, bool local, bool recover, CancellationToken cancellationToken)
    {
        PinningRequest? request;
        using (var snapshot = consensus.State.CreateSnapshot())
            request = snapshot.Owned.FindNewest(owner, cid);
        var content = request is null ? null : consensus.State.Find(request.HeldCid);
        var status = request?.ToOwnedPin(content).ToGlobalPinInfo() ?? reports.CreateUnknown(cid);
        if (content is null)
        {
            var error = request is null ? null : RequestStatus.GetFailure(request, content);
            foreach (var peer in local ? [self.Id] : await consensus.PeersAsync(cancellationToken))
                status.Peers.Add(error is null ? reports.Create(peer, V1.TrackerStatus.Unpinned) : reports.Create(peer, V1.TrackerStatus.PinError, error));
            return status;
        }

        status.Peers.Add((await GetAsync(cid, local, recover, cancellationToken)).Peers);

        // An earlier time would be that of another user's pin.
        foreach (var peer in status.Peers.Where(peer => peer.Timestamp?.Seconds < status.Created.Seconds))
            peer.Timestamp = status.Created;
        return status;
    }

    private async Task RecoverShardsAsync(Cid clusterDag, bool local, CancellationToken cancellationToken)
    {
        // First the cluster DAG: it names the shards.
        await GetAsync(clusterDag, local, recover: true, cancellationToken);
        var shards = (await dags.ReadShardsAsync(consensus.State, clusterDag, cancellationToken))
            .Where(link => consensus.State.Find(link) is { Type: PinType.Shard });
        await Parallel.ForEachAsync(
            shards, new ParallelOptions { MaxDegreeOfParallelism = ConcurrentShards, CancellationToken = cancellationToken },
            async (shard, token) => await GetAsync(shard, local, recover: true, token));
    }

    private ValueTask<V1.GlobalPinInfo> GetAsync(Cid cid, bool local, bool recover, CancellationToken cancellationToken)
    {
        if (local || settings.FollowerMode)
            return QueryLocalAsync(cid, consensus.State.LastChangeOf(cid), recover, cancellationToken);
        var (pin, sequence) = consensus.State.FindWithLastChange(cid);
        return pin is null
            ? QueryUnknownCidAsync(cid, sequence, recover, cancellationToken)
            : QueryAllocatedPeersAsync(pin, sequence, recover, cancellationToken);
    }

    private async ValueTask<V1.GlobalPinInfo> QueryLocalAsync(Cid cid, ulong sequence, bool recover, CancellationToken cancellationToken)
    {
        var report = await QueryPeerAsync(tracker, cid, sequence, recover, cancellationToken);
        var global = PinInfoBuilder.Begin(report);
        global.Peers.Add(reports.Entry(self.Id, report));
        return global;
    }

    /// <summary>
    /// Status of a CID that is not in the pinset: unpinned on all peers, without requests. Only a failed unpin on this peer is shown, so that it can be recovered;
    /// v1.1.6 hides it. A recovery goes to all peers, because an unpin may have failed on any of them.
    /// </summary>
    private async ValueTask<V1.GlobalPinInfo> QueryUnknownCidAsync(Cid cid, ulong sequence, bool recover, CancellationToken cancellationToken)
    {
        var global = reports.CreateUnknown(cid);
        global.Peers.Add(await Task.WhenAll((await consensus.PeersAsync(cancellationToken)).Select(QueryAsync)));
        return global;

        async Task<V1.PinInfo> QueryAsync(PeerId peer)
        {
            var entry = peer == self.Id ? await EntryAsync(peer, cid, sequence, recover, cancellationToken)
                : recover ? await TryEntryAsync(peer, cid, sequence, recover, cancellationToken)
                : null;
            var show = entry?.Status is V1.TrackerStatus.UnpinError or V1.TrackerStatus.ClusterError
                || (recover && entry?.Status is V1.TrackerStatus.UnpinQueued or V1.TrackerStatus.Unpinning);
            return show ? entry! : reports.Create(peer, V1.TrackerStatus.Unpinned);
        }
    }

    private async ValueTask<V1.GlobalPinInfo> QueryAllocatedPeersAsync(Pin pin, ulong sequence, bool recover, CancellationToken cancellationToken)
    {
        var global = pin.ToGlobalPinInfo();
        var members = await consensus.PeersAsync(cancellationToken);
        if (members.Count == 1 && members[0] == self.Id && (pin.IsOnAllPeers || pin.Type == PinType.Meta || pin.IsAllocatedTo(self.Id) && pin.Allocations!.Count == 1))
        {
            global.Peers.Add(await EntryAsync(self.Id, pin.Cid, sequence, recover, cancellationToken));
            return global;
        }

        // Include allocated peers that are no longer members.
        var asked = new List<Task<V1.PinInfo?>>();
        var peers = pin.IsOnAllPeers || pin.Type == PinType.Meta ? members : [.. members.Concat(pin.Allocations ?? []).Distinct()];
        foreach (var peer in peers)
        {
            asked.Add(pin.IsRemoteFor(peer)
                ? Task.FromResult<V1.PinInfo?>(reports.Create(peer, V1.TrackerStatus.Remote))
                : TryEntryAsync(peer, pin.Cid, sequence, recover, cancellationToken));
        }

        foreach (var entry in await Task.WhenAll(asked))
        {
            if (entry is not null)
                global.Peers.Add(entry);
        }

        return global;
    }

    private async Task<V1.PinInfo?> TryEntryAsync(PeerId peer, Cid cid, ulong sequence, bool recover, CancellationToken cancellationToken)
    {
        using var timeout = new Deadline(PeerTimeout, timeProvider, cancellationToken);
        try
        {
            return await EntryAsync(peer, cid, sequence, recover, timeout.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return reports.Create(peer, V1.TrackerStatus.ClusterError, "context deadline exceeded");
        }
        catch (ClusterException e) when (e.Kind == ClusterErrorKind.NotTrusted && peer != self.Id)
        {
            // The peer does not trust this one and is omitted.
            return null;
        }
        catch (ClusterException e)
        {
            return reports.Create(peer, V1.TrackerStatus.ClusterError, e.Message);
        }
    }

    private async ValueTask<V1.PinInfo> EntryAsync(PeerId peer, Cid cid, ulong sequence, bool recover, CancellationToken cancellationToken)
    {
        // Other peers number their changes otherwise.
        var report = peer == self.Id
            ? await QueryPeerAsync(tracker, cid, sequence, recover, cancellationToken)
            : await QueryPeerAsync(remote.TrackerOf(peer), cid, 0, recover, cancellationToken);
        return reports.Entry(peer, report);
    }

    private static ValueTask<V1.PinInfo> QueryPeerAsync(IPinTracker tracker, Cid cid, ulong sequence, bool recover, CancellationToken cancellationToken) =>
        recover ? tracker.RecoverAsync(cid, sequence, cancellationToken) : tracker.StatusAsync(cid, sequence, cancellationToken);
}
