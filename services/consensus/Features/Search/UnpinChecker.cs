using System.Collections.Concurrent;
using Cluster.Consensus.Clients;
using Cluster.Consensus.PeerCalls;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Hosting.Workers;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Search;

/// <summary>Asks the former holders of removed pins how far they are. The ordinary status calls such a CID unpinned at once.</summary>
internal sealed class UnpinChecker(
    IConsensus consensus,
    IClusterDagReader dags,
    Func<PeerId, Cid, CancellationToken, ValueTask<V1.PinInfo>> getStatus,
    Func<PeerId, string> getName,
    SlowPeers slowPeers,
    TimeProvider timeProvider)
{
    private const int MaxConcurrentPins = 16;

    // A silent peer costs one timeout, and not one for each pin.
    private readonly ConcurrentDictionary<PeerId, string> _unreachable = new();

    /// <summary>Returns a check for each pin. For one use. With <c>mayStay</c>, content that is in the pinset needs no wait.</summary>
    public async Task<V1.UnpinCheck[]> CheckAsync(
        PinScope scope, IReadOnlyList<V1.Pin> pins, CancellationToken cancellationToken, bool mayStay = false)
    {
        // The result would tell an owner whether others have the same content.
        if (scope.Owner is not null)
            return [.. pins.Select(_ => new V1.UnpinCheck())];
        var members = await consensus.PeersAsync(cancellationToken);
        var checks = new V1.UnpinCheck[pins.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentPins, CancellationToken = cancellationToken };
        await Parallel.ForAsync(0, pins.Count, options, async (i, ended) =>
            checks[i] = mayStay && consensus.State.Contains(pins[i].Cid.ToCid()) ? new() : await CheckAsync(pins[i], members, ended));
        return checks;
    }

    private async Task<V1.UnpinCheck> CheckAsync(V1.Pin pin, IReadOnlyList<PeerId> members, CancellationToken cancellationToken)
    {
        List<Cid> parts = [pin.Cid.ToCid()];
        if (consensus.State.Find(parts[0]) is not null)
            return new() { Error = "it was pinned again" };
        var isSharded = pin.Type == V1.PinType.Meta;
        if (isSharded)
        {
            try
            {
                var clusterDag = pin.Reference.ToCid();
                var list = await CallAsync(async ended => await dags.ReadListAsync(consensus.State, clusterDag, ended), cancellationToken);
                parts.AddRange(list.Parts.Where(part => consensus.State.Find(part) is null));
            }
            catch (ClusterException error)
            {
                return new() { Pending = { $"could not read the list of its shards: {error.Message}" } };
            }
        }

        var peers = isSharded || pin.Allocations.Count == 0 ? members : pin.Allocations.Select(peer => peer.ToPeerId());
        var reasons = await Task.WhenAll(peers.Select(async peer =>
            await FindReasonAsync(peer, parts, cancellationToken) is { } reason ? $"{getName(peer)}: {reason}" : null));
        return new() { Completed = reasons.Count(reason => reason is null), Pending = { reasons.OfType<string>() } };
    }

    /// <summary>Returns why a peer has not completed; null if it has.</summary>
    private async Task<string?> FindReasonAsync(PeerId peer, List<Cid> parts, CancellationToken cancellationToken)
    {
        if (_unreachable.TryGetValue(peer, out var reason))
            return reason;
        try
        {
            foreach (var part in parts)
            {
                var info = await slowPeers.CallAsync(peer, ended => getStatus(peer, part, ended).AsTask(), cancellationToken);
                if (info.Status != V1.TrackerStatus.Unpinned)
                    return info.Error.Length > 0 ? info.Error : "it has not unpinned it yet";
            }

            return null;
        }
        catch (Exception error) when (error is ClusterException or TimeoutException)
        {
            return _unreachable[peer] = error.Message;
        }
    }

    private async Task<T> CallAsync<T>(Func<CancellationToken, ValueTask<T>> call, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(SlowPeers.MinPatience, timeProvider, cancellationToken);
        try
        {
            return await call(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ClusterException(ClusterErrorKind.Unavailable, "no response within 2 s");
        }
    }
}
