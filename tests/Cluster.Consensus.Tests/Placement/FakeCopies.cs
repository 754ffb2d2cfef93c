using System.Collections.Concurrent;
using Cluster.Consensus.Census;
using Cluster.Consensus.Placement;
using Cluster.Model;
using Cluster.Pinset;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Placement;

/// <summary>The copies on all peers of a pinset. They are good unless a test says otherwise.</summary>
internal sealed class FakeCopies(PinStore state) : ICopyCensus, IMovePeers, ICopyConfirmer, IUnreportedUploads, ISpaceWaits
{
    public V1.BeginCheckResponse.Types.Upload[]? UnreportedUploads { get; set; } = [];

    /// <summary>The next answers to the question whether a peer has open uploads. After them it has none.</summary>
    public Queue<bool> OpenUploads { get; set; } = [];

    /// <summary>The state of all copies of a peer.</summary>
    public ConcurrentDictionary<PeerId, CopyState> States { get; } = [];

    /// <summary>The peers that answer a census, unless their copies are unknown or absent.</summary>
    public HashSet<PeerId> Members { get; } = [];

    public Dictionary<PeerId, byte> Ranks { get; } = [];

    /// <summary>The peers that every witness reaches.</summary>
    public HashSet<PeerId> Reached { get; } = [];

    /// <inheritdoc cref="PinCensus.Unanswered"/>
    public HashSet<PeerId> Unanswered { get; } = [];

    /// <summary>Runs at the end of each census of named pins.</summary>
    public Action? AfterCount { get; set; }

    public HashSet<PeerId> Linked { get; } = [];

    /// <summary>The number of copies of each pin that peers without an allocation retain.</summary>
    public int Retained { get; set; }

    /// <summary>The peers that report a copy of each pin that is not allocated to them.</summary>
    public HashSet<PeerId> Retaining { get; } = [];

    public ulong Size { get; set; } = 100 << 20;

    /// <summary>The number of copies for which each peer has room.</summary>
    public ulong Room { get; set; } = 50;

    public Func<Pin, bool> BreaksRule { get; set; } = _ => false;

    public ulong Fetched { get; set; }

    /// <summary>The number of pins that all censuses have counted.</summary>
    public int Counted { get; private set; }

    /// <summary>The peers that got a request for confirmations.</summary>
    public ConcurrentBag<PeerId> Requested { get; } = [];

    public bool Confirms { get; set; } = true;

    public Func<long> GetHashedBytes { get; set; } = static () => 0;

    /// <summary>The response of each peer to a probe. The others cannot tell.</summary>
    public Dictionary<PeerId, bool?> Pinned { get; } = [];

    public async Task<CensusSummary> TakeAsync(
        CensusQuery query, Func<PinCensus, ValueTask<bool>>? visit, CancellationToken cancellationToken)
    {
        var lastCopies = 0;
        foreach (var pin in query.Cids?.Order().Select(state.Find).OfType<Pin>() ?? List(query.After))
        {
            Counted++;
            PeerId[] holders = pin.IsOnAllPeers ? [.. Members] : [.. pin.Allocations!];
            var copies = holders
                .Select(peer => new PeerCopy(peer, GetState(peer)) { Size = query.Cids is null ? 0 : Size, FetchedBytes = Fetched })
                .Select(copy => copy with { IsReliable = copy.State == CopyState.Good && !query.Leaving.Contains(copy.Peer) })
                .ToList();
            var awaitsReplacement = pin.ReplacedPeers.Count > 0 && copies.Exists(copy => copy.State != CopyState.Good);
            var good = copies.Where(copy => copy.State == CopyState.Good).Select(copy => copy.Peer).ToList();
            var needed = pin.IsOnAllPeers ? holders.Length : pin.Options.Replication.Minimum;
            var elsewhere = good.Except(query.Leaving).Count();
            var isOnLeaving = holders.Any(query.Leaving.Contains);
            var health = good.Count >= needed ? PinHealth.Healthy : good.Count > 0 ? PinHealth.Degraded : PinHealth.Unavailable;
            if (Retained > 0 && good.Count + Retained >= needed)
                health = PinHealth.Misplaced;
            var count = new CopyCount(health, good.Count, needed, elsewhere, isOnLeaving, copies.Any(CopyFacts.IsFaulty))
            {
                LosesLastCopy = isOnLeaving && elsewhere == 0,
                BreaksRule = BreaksRule(pin),
                LacksAllocations = copies.Count < needed,
                AwaitsReplacement = awaitsReplacement,
                MayRegainRegion = pin.ReplacedPeers.Count > 0,
            };
            copies.AddRange(Retaining.Except(pin.Allocations!).Select(peer => new PeerCopy(peer, CopyState.Retained) { Size = Size }));
            lastCopies += count.LosesLastCopy ? 1 : 0;
            var counted = new PinCensus(pin, count, copies) { Unanswered = Unanswered };
            if (visit is not null && query.Filter?.Invoke(count) != false && !await visit(counted))
                break;
        }

        if (query.Cids is not null)
            AfterCount?.Invoke();

        var lagging = States.Where(peer => peer.Value == CopyState.Unknown)
            .Select(peer => new PeerCensus(peer.Key, PeerPresence.Lagging, "it lags", new Dictionary<CopyState, long>()));
        var present = Members.Where(peer => GetState(peer) is not (CopyState.Unknown or CopyState.Absent))
            .Select(peer => new PeerCensus(peer, PeerPresence.Present, string.Empty, new Dictionary<CopyState, long>()));
        return new(new Dictionary<PinHealth, long>(), lastCopies, [.. lagging, .. present]);
    }

    public Task<byte> GetRankAsync(PeerId peer, CancellationToken cancellationToken) => Task.FromResult(Ranks.GetValueOrDefault(peer));

    public Task<PeerId[]> FindReachedAsync(PeerId witness, PeerId[] missing, CancellationToken cancellationToken) =>
        Task.FromResult(Array.FindAll(missing, Reached.Contains));

    public Task<IReadOnlyList<bool>> ConfirmAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken)
    {
        Requested.Add(peer);
        return Task.FromResult<IReadOnlyList<bool>>([.. pins.Select(_ => Confirms && GetState(peer) == CopyState.Good)]);
    }

    public Task<IReadOnlyList<bool>> ConfirmForStopAsync(
        PeerId peer, IReadOnlyList<Pin> pins, V1.ConfirmCopiesRequest.Types.Stop terms, CancellationToken cancellationToken) =>
        ConfirmAsync(peer, pins, cancellationToken);

    public Task<IReadOnlyList<bool?>> ProbeAsync(PeerId peer, IReadOnlyList<Pin> pins, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<bool?>>([.. pins.Select(_ => Pinned.GetValueOrDefault(peer))]);

    public Task<long> ReadHashedBytesAsync(IEnumerable<PeerId> holders, CancellationToken cancellationToken) =>
        Task.FromResult(holders.Any() ? GetHashedBytes() : 0);

    public Task<V1.RepoStatResponse?> GetRepoStatAsync(PeerId peer, CancellationToken cancellationToken) =>
        Task.FromResult<V1.RepoStatResponse?>(new() { StorageMax = Room * Size });

    public Task<V1.BeginCheckResponse.Types.Upload[]?> FindAsync(PeerId peer, CancellationToken cancellationToken) =>
        Task.FromResult(UnreportedUploads);

    public Task<bool> HasOpenAsync(PeerId peer, CancellationToken cancellationToken) =>
        Task.FromResult(OpenUploads.TryDequeue(out var isOpen) && isOpen);

    public void Link(PeerId peer) => Linked.Add(peer);

    public IEnumerable<Pin> List(Cid after = default)
    {
        using var snapshot = state.CreateSnapshot();
        using var pins = snapshot.List(new PinFilter { After = after });
        while (pins.MoveNext())
            yield return pins.Current;
    }

    private CopyState GetState(PeerId peer) => States.GetValueOrDefault(peer, CopyState.Good);

    Task<bool> ISpaceWaits.IsAwaitedAsync(PeerId peer, CancellationToken cancellationToken) => Task.FromResult(false);
}
