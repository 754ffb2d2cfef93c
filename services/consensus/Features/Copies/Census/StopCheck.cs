using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>
/// Finds the pins that would lose their last copy if some peers stopped. A census selects the copies that <see cref="RelianceRule"/>
/// accepts, and one holder of each pin then confirms that its blocks are whole. An instance makes one check. Not thread-safe.
/// </summary>
public sealed class StopCheck(
    PinStore pinset, ICopyCensus census, ICopyConfirmer peers, StopCheckOptions options, TimeProvider timeProvider)
{
    /// <summary>A tracker queues no more verifications than this, so further pins are left to the next check.</summary>
    private const int MaxVerifying = 16_384;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>For this time after its damage was found, a copy is expected to be healed.</summary>
    private static readonly TimeSpan HealingTimeout = TimeSpan.FromSeconds(30);

    private readonly HashSet<PeerId> _hashing = [];
    private readonly long _began = timeProvider.GetTimestamp();
    private TimeSpan _waited;
    private long _verifying;

    /// <summary>Returns the census in which <see cref="CensusSummary.LastCopies"/> are the pins that stand against the stop.</summary>
    public async Task<CensusSummary> CountAsync(CensusQuery query, CancellationToken cancellationToken)
    {
        long lastCopies = 0;
        var causes = new Dictionary<StopCause, long>();
        var inMaintenance = pinset.Jobs.GetPeers(ClusterJobType.Maintenance, timeProvider.GetUtcNow());
        using var before = pinset.CreateSnapshot();
        var summary = await WalkAsync(query, Count, cancellationToken);
        if (lastCopies == 0)
            await WalkMovedAsync(before, query, Count, cancellationToken);
        var hashed = _verifying > 0 ? await peers.ReadHashedBytesAsync(_hashing, cancellationToken) : 0;
        return summary with { LastCopies = lastCopies, Verifying = _verifying, HashedBytes = hashed, StopCauses = causes };

        ValueTask<bool> Count(PinCensus pin, StopRisk risk)
        {
            lastCopies += risk is StopRisk.LastCopy or StopRisk.Verifying ? 1 : 0;
            if (risk == StopRisk.LastCopy && StopCause.Find(pin, query.Leaving, inMaintenance) is var cause)
                causes[cause] = causes.GetValueOrDefault(cause) + 1;
            return new(true);
        }
    }

    /// <summary>Visits the pins that the peers in <see cref="CensusQuery.Leaving"/> have or may have, in the order of the CIDs.</summary>
    /// <param name="query">The peers and the pins. Its filter narrows the pins further.</param>
    /// <param name="visit">Returns false to end the walk.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    public async Task<CensusSummary> WalkAsync(
        CensusQuery query, Func<PinCensus, StopRisk, ValueTask<bool>> visit, CancellationToken cancellationToken)
    {
        var page = new List<PinCensus>();
        var concerned = query with { Filter = count => (IsConcerned(count) || count.Good == 0) && query.Filter?.Invoke(count) != false };
        var summary = await census.TakeAsync(concerned, AddAsync, cancellationToken);
        await VisitPageAsync();
        return summary;

        async ValueTask<bool> AddAsync(PinCensus pin)
        {
            page.Add(pin);
            return page.Count < CopyLimits.MaxCids || await VisitPageAsync();
        }

        async ValueTask<bool> VisitPageAsync()
        {
            var assessed = await AssessPatientlyAsync(page, query, cancellationToken);
            page.Clear();
            foreach (var (pin, risk) in assessed)
            {
                _verifying += risk == StopRisk.Verifying ? 1 : 0;
                if (risk == StopRisk.Verifying && pin.Copies.Any(static copy => copy.IsReliable))
                    _hashing.Add(ChooseWitness(pin));
                if (!await visit(pin, risk))
                    return false;
            }

            return true;
        }
    }

    /// <summary>A leaving peer that cannot report may retain any pin. That matters only for pins that are short of copies.</summary>
    private static bool IsConcerned(CopyCount count) =>
        count.IsOnLeaving || count.LosesLastCopy || (count.MayBeRetained && count.Good < count.Needed);

    /// <summary>
    /// Returns the holder that is to confirm a pin. Every check chooses the same one, so that only one copy is hashed. v1.1.6 cannot hash,
    /// and comes last.
    /// </summary>
    private static PeerId ChooseWitness(PinCensus pin) => pin.Copies.Where(static copy => copy.IsReliable)
        .OrderBy(static copy => copy.IsLegacy).ThenBy(copy => copy.Peer.Bytes[^1] ^ pin.Pin.Cid.Bytes[^1]).First().Peer;

    /// <summary>
    /// Visits the pins that have moved since a snapshot. Unlike a draining peer, a peer that is only checked still receives copies, and
    /// others release theirs in reliance on it. A check can take longer than such a move.
    /// </summary>
    private async Task WalkMovedAsync(
        StateSnapshot before, CensusQuery query, Func<PinCensus, StopRisk, ValueTask<bool>> visit, CancellationToken cancellationToken)
    {
        // Further pins could move during another wait for hashes.
        _waited = options.HashTimeout;
        using var after = pinset.CreateSnapshot();
        foreach (var cids in MovedPins.List(before, after, query.Leaving, cancellationToken).Chunk(CopyLimits.MaxCids))
            await WalkAsync(query with { Cids = cids }, visit, cancellationToken);
    }

    /// <summary>Assesses a page, and repeats that for the pins that are being verified until they are done or the time is up.</summary>
    private async Task<List<Assessment>> AssessPatientlyAsync(List<PinCensus> pins, CensusQuery query, CancellationToken cancellationToken)
    {
        var assessed = await AssessAsync(pins, query.Leaving, cancellationToken);
        while (options.RequestsHashes && _waited < options.HashTimeout && assessed.Exists(IsVerifying))
        {
            var began = timeProvider.GetTimestamp();
            await Task.Delay(PollInterval, timeProvider, cancellationToken);

            // The pins are counted again, because the hash may have found damage.
            Cid[] cids = [.. assessed.Where(IsVerifying).Select(static each => each.Pin.Pin.Cid)];
            var recounted = new List<PinCensus>();
            await census.TakeAsync(query with { Cids = cids, Filter = null, Refresh = false }, Collect, cancellationToken);
            assessed.RemoveAll(IsVerifying);
            assessed.AddRange(await AssessAsync(recounted, query.Leaving, cancellationToken));
            _waited += timeProvider.GetElapsedTime(began);

            ValueTask<bool> Collect(PinCensus pin)
            {
                recounted.Add(pin);
                return new(true);
            }
        }

        return [.. assessed.OrderBy(static each => each.Pin.Pin.Cid)];

        static bool IsVerifying(Assessment assessment) => assessment.Risk == StopRisk.Verifying;
    }

    private async Task<List<Assessment>> AssessAsync(
        List<PinCensus> pins, IReadOnlyCollection<PeerId> leaving, CancellationToken cancellationToken)
    {
        var confirmed = await ConfirmAsync(pins.Where(pin => HasReliableCopy(pin) && options.NeedsHash(pin)), cancellationToken);
        var probes = await ProbeAsync(pins.Where(static pin => !HasReliableCopy(pin)), leaving, cancellationToken);
        return [.. pins.Where(pin => IsConcerned(pin.Count) || HasUpload(pin)).Select(pin => new Assessment(pin, GetRisk(pin)))];

        static bool HasReliableCopy(PinCensus pin) => pin.Copies.Any(static copy => copy.IsReliable);

        StopRisk GetRisk(PinCensus pin)
        {
            if (HasReliableCopy(pin))
                return !options.NeedsHash(pin) || confirmed.Contains(pin.Pin.Cid) ? StopRisk.None : StopRisk.Verifying;
            var mayBeOnLeaving = pin.Copies.Any(copy => leaving.Contains(copy.Peer) && MayHaveContent(pin, copy));
            if (!pin.Count.MayBeRetained && !mayBeOnLeaving && !HasUpload(pin))
                return StopRisk.NothingStored;
            var isHealing = pin.Copies.Any(copy => !leaving.Contains(copy.Peer) && IsHealing(copy));
            return isHealing && options.NeedsHash(pin) ? StopRisk.Verifying : StopRisk.LastCopy;
        }

        // No report lists the parts of a DAG, and they may have been uploaded to a peer that the pin is not allocated to.
        bool HasUpload(PinCensus pin) => leaving.Any(peer => probes.GetValueOrDefault((pin.Pin.Cid, peer)) == true);

        // A waiting copy may be an acknowledged add that the tracker has not looked at yet. A failed one was looked at.
        bool MayHaveContent(PinCensus pin, PeerCopy copy) =>
            probes.GetValueOrDefault((pin.Pin.Cid, copy.Peer)) ?? copy.State != CopyState.Failed;
    }

    private bool IsHealing(PeerCopy copy) =>
        copy is { State: CopyState.Damaged, Since: { } since } && (timeProvider.GetUtcNow() - since).Duration() < HealingTimeout;

    /// <summary>Returns the pins whose witnesses have confirmed their copies.</summary>
    private async Task<HashSet<Cid>> ConfirmAsync(IEnumerable<PinCensus> pins, CancellationToken cancellationToken)
    {
        if (!options.RequestsHashes || _verifying >= MaxVerifying)
            return [];
        var requests = pins.GroupBy(pin => (Peer: ChooseWitness(pin), IsDelayed: options.NeedsReleaseDelay(pin.Pin)), pin => pin.Pin);
        var responses = await Task.WhenAll(requests.Select(async request =>
        {
            var terms = new V1.ConfirmCopiesRequest.Types.Stop
            {
                AfterReleaseDelay = request.Key.IsDelayed,
                Drain = options.IsDrain,
                WaitedSeconds = uint.CreateSaturating((options.Waited + timeProvider.GetElapsedTime(_began)).TotalSeconds),
            };
            var confirmations = await peers.ConfirmForStopAsync(request.Key.Peer, [.. request], terms, cancellationToken);
            return request.Where((_, i) => confirmations[i]).Select(static pin => pin.Cid);
        }));
        return [.. responses.SelectMany(static cids => cids)];
    }

    /// <summary>Asks the leaving peers whether their IPFS daemons keep content that their reports do not show.</summary>
    private async Task<Dictionary<(Cid Cid, PeerId Peer), bool?>> ProbeAsync(
        IEnumerable<PinCensus> pins, IReadOnlyCollection<PeerId> leaving, CancellationToken cancellationToken)
    {
        var requests = pins.SelectMany(pin => leaving.Where(peer => NeedsProbe(pin, peer)), static (pin, peer) => (pin.Pin, Peer: peer))
            .GroupBy(static each => each.Peer, static each => each.Pin);
        var results = new Dictionary<(Cid Cid, PeerId Peer), bool?>();
        foreach (var request in requests)
        {
            Pin[] asked = [.. request];
            foreach (var (pin, isPinned) in asked.Zip(await peers.ProbeAsync(request.Key, asked, cancellationToken)))
                results[(pin.Cid, request.Key)] = isPinned;
        }

        return results;

        // If the peer's report is missing, the pin counts as its last copy anyway.
        static bool NeedsProbe(PinCensus pin, PeerId peer) => pin.Copies.FirstOrDefault(copy => copy.Peer == peer) is { } copy
            ? copy.State is CopyState.Waiting or CopyState.Failed
            : pin.Count is { Good: 0, MayBeRetained: false };
    }

    private sealed record Assessment(PinCensus Pin, StopRisk Risk);
}
