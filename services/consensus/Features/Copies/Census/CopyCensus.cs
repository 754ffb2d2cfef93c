using Cluster.Consensus.Allocation;
using Cluster.Consensus.Copies;
using Cluster.Consensus.Metrics;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Ipld;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>
/// Merges the local pinset with the exceptions of all peers. Each report reflects a pinset between two local snapshots: it includes the
/// first, and the second includes it. A copy that is not listed is good only if both snapshots allocate it.
/// </summary>
public sealed class CopyCensus(
    IConsensus consensus, ICopyReportSource source, KnownMembers knownMembers, MetricCache metrics, ClusterOptions options,
    ShardedRootCheck roots, SampleMisses misses, PassedSamples passed, PeerDescriber describer, TimeProvider timeProvider) : ICopyCensus
{
    /// <summary>A peer may have gone on accepting content for this long after its last ping.</summary>
    public static readonly TimeSpan SilenceMargin = TimeSpan.FromMinutes(1);

    /// <summary>A follower can stay ahead for good, and every count then waits this long.</summary>
    private static readonly TimeSpan FollowerLeadTimeout = TimeSpan.FromMilliseconds(300);

    private readonly SharedReportSource _source = new(source);
    private readonly TrustPolicy _trust = new(consensus, options);
    private readonly DateTimeOffset _startedAt = timeProvider.GetUtcNow();

    /// <inheritdoc/>
    public async Task<CensusSummary> TakeAsync(
        CensusQuery query, Func<PinCensus, ValueTask<bool>>? visit, CancellationToken cancellationToken)
    {
        CopyLimits.ThrowIfTooMany(query.Cids?.Count ?? 0);
        var cids = query.Cids?.Where(cid => cid.Bytes.SequenceCompareTo(query.After.Bytes) > 0).Distinct().Order().ToArray();
        if (cids is [])
            return new CopyCounter([]).Summarize();
        var members = await consensus.PeersAsync(cancellationToken);
        using var before = consensus.State.CreateSnapshot();
        var request = new V1.ReportCopiesRequest
        {
            Cids = { (cids ?? []).Select(cid => cid.ToByteString()) },
            After = query.After.ToByteString(),
            Refresh = query.Refresh,
            Measure = query.Measure,
            Expedite = query.Expedite,
            Pause = { query.Pause.Select(cid => cid.ToByteString()) },
            Resume = { query.Resume.Select(cid => cid.ToByteString()) },
            CheckFirstFetch = query.ChecksFirstFetch,
            Unfetched = { query.Unfetched.Select(cid => cid.ToByteString()) },
            Position = cids is null ? ByteString.CopyFrom(consensus.GetPosition()) : ByteString.Empty,
        };
        await using var streams = new ReportStreams(_source, request, SendsPings, cancellationToken)
        {
            ListsGood = query.SizesFrom is not null && members.Any(metrics.IsVolunteer) ? query.SizesFrom : null,
        };
        var reports = CreateReports(members, members, query);
        var rules = new RuleAudit(consensus, metrics, describer);
        if (query.StartsWithHolders && cids is not null && await TryAskHoldersAsync(cids, reports, AskAsync) is { } pins)
        {
            return await new CensusWalk(consensus.State, new CopyCounter(reports), rules, streams, query, Standing.Minority, visit)
                .CountAsync(pins);
        }

        var quorum = await knownMembers.GetQuorumAsync(cancellationToken);
        var others = CreateReports(before.GetAllocatedPeers().Union(query.Leaving).Except(members), members, query);
        reports = [.. reports.Concat(others).OrderBy(static report => report.Peer)];
        await AskAsync(reports);

        using var after = consensus.State.CreateSnapshot();
        var newcomers = CreateReports(after.GetAllocatedPeers().Except(reports.Select(report => report.Peer)), members, query);
        foreach (var report in newcomers)
            report.Fail(PeerPresence.Lagging, "it joined during the count");
        var unknownUntil = GetUnknownUntil(reports, quorum);
        var counter = new CopyCounter([.. reports, .. newcomers])
        {
            LosesIpfsDaemons = query.LosesIpfsDaemons,
            UnknownUntil = unknownUntil,
            MissesMember = MissesMember(reports, quorum),
            MayHaveHadCopy = cid => after.Owned.MayHaveHadCopy(cid, unknownUntil),
            IsRequestedByCid = after.Owned.IsRequestedByCid,
        };
        var answered = reports.Where(static report => report.HasAnswered).Select(static report => report.Peer).ToList();
        var walk = new CensusWalk(consensus.State, counter, rules, streams, query, knownMembers.GetStanding(quorum, answered), visit)
        {
            StandingAfterDrains = knownMembers.GetStandingAfterDrains(quorum, answered, query.Leaving),
            Unanswered = reports.Where(static report => report.IsSilent).Select(static report => report.Peer).ToHashSet(),
        };
        var checksRoots = cids is null && (visit is null || query.VisitsRoots);
        var faultyRoots = checksRoots ? await roots.FindFaultsAsync(after, cancellationToken) : [];
        var summary = cids is null
            ? await walk.CountAllAsync(before, after, faultyRoots, cancellationToken)
            : await walk.CountAsync(cids.Select(after.Find).OfType<Pin>());
        return summary with { Unheard = ListUnheard(summary, quorum), LosesPinset = LosesPinset(reports) };

        Task AskAsync(IEnumerable<PeerReport> peers) => Task.WhenAll(
            peers.Where(static report => report.Presence == PeerPresence.Unspecified)
                .Select(report => OpenAsync(streams, report, query, cancellationToken)));
    }

    /// <summary>Asks the members that pins are allocated to. Returns the pins if all their copies are good, and otherwise null.</summary>
    private async Task<Pin[]?> TryAskHoldersAsync(Cid[] cids, PeerReport[] members, Func<IEnumerable<PeerReport>, Task> askAsync)
    {
        var pins = FindPins();
        await askAsync(members.Where(report => Array.Exists(pins, pin => IsHolder(report, pin))));

        // A pin may have been added or moved in the meantime.
        pins = FindPins();
        if (!Array.TrueForAll(pins, HasAllCopies))
            return null;
        foreach (var report in members.Where(static report => report.Presence == PeerPresence.Unspecified))
            report.Fail(PeerPresence.Lagging, "it was not asked");
        return pins;

        static bool IsHolder(PeerReport report, Pin pin) => pin.IsOnAllPeers ? !report.IsVolunteer : pin.IsAllocatedTo(report.Peer);

        Pin[] FindPins() => [.. cids.Select(consensus.State.Find).OfType<Pin>().Where(static pin => pin.Type != PinType.Meta)];

        // A retained copy matters to a pin that has fewer allocations than it needs, or one on a peer that is no member.
        bool HasAllCopies(Pin pin)
        {
            var holders = Array.FindAll(members, report => IsHolder(report, pin));
            var needed = pin.IsOnAllPeers ? 1 : Math.Max(pin.Options.Replication.Minimum, pin.Allocations?.Count ?? 0);
            return holders.Length >= Math.Max(1, needed) && Array.TrueForAll(holders, report => report.ListsGoodCopy(pin));
        }
    }

    private bool SendsPings(PeerId peer) => metrics.Latest("ping").Any(ping => ping.Peer == peer);

    private bool MissesMember(PeerReport[] reports, Quorum quorum) => quorum.Members
        .Except(reports.Where(static report => report.Presence is not (PeerPresence.Unreachable or PeerPresence.IpfsDown))
            .Select(static report => report.Peer))
        .Any(peer => !metrics.IsVolunteer(peer) && consensus.State.Jobs.Find(ClusterJobType.Drain, peer, timeProvider.GetUtcNow()) is null);

    /// <summary>Returns the time, in Unix seconds, up to which a peer that cannot report now may have accepted content.</summary>
    private long GetUnknownUntil(PeerReport[] reports, Quorum quorum)
    {
        var draining = consensus.State.Jobs.GetPeers(ClusterJobType.Drain, timeProvider.GetUtcNow());
        var expected = reports.Select(static report => report.Peer).Concat(quorum.Members).Concat(draining).Where(_trust.CountsCopiesOf);
        var reachable = reports.Where(static report =>
            report.Presence is not (PeerPresence.Unreachable or PeerPresence.IpfsDown or PeerPresence.FailedSample));
        var silent = expected.Except(reachable.Select(static report => report.Peer)).ToList();
        if (silent.Count == 0)
            return long.MinValue;

        // A peer that has sent no ping to this process was last seen before its start.
        var lastSeen = metrics.GetLastSeen();
        return (silent.Max(peer => lastSeen.GetValueOrDefault(peer, _startedAt)) + SilenceMargin).ToUnixTimeSeconds();
    }

    /// <summary>
    /// A peer reports only when it has the changes of the counting one, so a reliable copy normally shows that the records are safe too.
    /// That is not so for the copy of a follower, because no peer accepts records from it.
    /// </summary>
    private bool LosesPinset(PeerReport[] reports)
    {
        if (!options.PinOnlyOnUntrustedPeers || options.FollowerMode)
            return false;
        var trusted = Array.FindAll(reports, report => consensus.IsTrusted(report.Peer));
        return trusted.Any(static report => report.IsLeaving) && !trusted.Any(static report => report is
        {
            IsLeaving: false, IsClosed: false, Presence: PeerPresence.Present or PeerPresence.Legacy or PeerPresence.IpfsDown,
        });
    }

    private PeerId[] ListUnheard(CensusSummary summary, Quorum quorum)
    {
        var draining = consensus.State.Jobs.GetPeers(ClusterJobType.Drain, timeProvider.GetUtcNow());
        var heard = summary.Peers.Where(static peer => peer.Presence is PeerPresence.Present or PeerPresence.Legacy);
        return
        [
            .. summary.Peers.Select(static peer => peer.Peer).Concat(quorum.Members).Concat(draining)
                .Except(heard.Select(static peer => peer.Peer)).Where(peer => consensus.IsMember(peer) && _trust.CountsCopiesOf(peer)),
        ];
    }

    private async Task OpenAsync(ReportStreams streams, PeerReport report, CensusQuery query, CancellationToken cancellationToken)
    {
        if (misses.FindFailure(report.Peer) is { } failure)
        {
            report.Fail(PeerPresence.FailedSample, failure);
            return;
        }

        if (query.Silent.Contains(report.Peer) || (query.SilentUnlessPinging.Contains(report.Peer) && !SendsPings(report.Peer)))
        {
            report.Fail(PeerPresence.Unreachable, "it does not respond");
            return;
        }

        if (await streams.ReadAsync(report) is not { Header: { Presence: PeerPresence.Present, Position: { IsEmpty: false } position } })
            return;

        // The index of another Raft log says nothing here.
        if (!consensus.IsMember(report.Peer))
        {
            report.Fail(PeerPresence.Lagging, "it does not follow the log of this cluster");
        }
        else if (!consensus.IsTrusted(report.Peer))
        {
            // Changes that only a follower has never arrive, such as the last ones of a peer that lost its disk. They may have removed
            // a pin there, so its silence about a copy proves nothing.
            if (!await consensus.TryReachAsync(report.Peer, position.Memory, FollowerLeadTimeout, timeProvider, cancellationToken))
                await streams.ListGoodCopiesAsync(report);
        }
        else if (!await consensus.TryReachAsync(report.Peer, position.Memory, timeProvider, cancellationToken))
        {
            report.Fail(PeerPresence.Lagging, "its pinset is ahead of that of the counting peer");
        }
    }

    private PeerReport[] CreateReports(IEnumerable<PeerId> peers, IReadOnlyList<PeerId> members, CensusQuery query)
    {
        PeerId[] sorted = [.. peers.Order()];
        if (sorted.Length == 0)
            return [];
        var latest = PeerMetrics.Create(options.AllocateBy.SelectMany(metrics.Latest), options.AllocateBy, GoTime.Now(timeProvider));

        // Like a dead follower, a failing one does not make the pins on all peers degraded.
        var memberSet = members.Where(peer => !misses.IsFailing(peer)).ToHashSet();
        return
        [
            .. sorted.Select(peer => new PeerReport(peer)
            {
                IsMember = memberSet.Contains(peer) && !metrics.IsVolunteer(peer),
                IsVolunteer = metrics.IsVolunteer(peer),
                IsLeaving = query.Leaving.Contains(peer),
                IsClosed = consensus.State.Jobs.IsClosed(peer, timeProvider),
                IsTrusted = _trust.CountsCopiesOf(peer),
                HasNewSample = misses.IsSuspect(peer) ? pin => passed.Contains(peer, pin, TimeSpan.MaxValue) : null,
                MayReceive = _trust.MayReceive(peer),
                IsCandidate = memberSet.Contains(peer) && latest.Has(peer) && _trust.MayReceive(peer),
                Region = latest.GetRegion(peer),
                Machine = metrics.GetMachine(peer),
            }),
        ];
    }
}
