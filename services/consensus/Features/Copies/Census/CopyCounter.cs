using System.Runtime.InteropServices;
using Cluster.Contracts;
using Cluster.Pinset.Records;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Counts the copies of one pin after the other, without I/O and without allocating. Not thread-safe.</summary>
public sealed class CopyCounter
{
    private const int MaxUnsized = 10_000;
    private const string NotSampled = "it has missed a block, and this copy has not passed a sample since";

    private static readonly CopyState[] States = Enum.GetValues<CopyState>()[1..];
    private static readonly PinHealth[] Healths = Enum.GetValues<PinHealth>()[1..];

    /// <summary>The sums of a peer without a copy, as most peers of a large cluster are in the count of one pin.</summary>
    private static readonly Dictionary<CopyState, long> NoCopies = States.ToDictionary(state => state, _ => 0L);

    private readonly Holder[] _holders;
    private readonly long[] _pinsByHealth = new long[Healths.Length + 1];
    private readonly int _memberDaemons;
    private readonly RegionAudit _regions;
    private readonly Contracts.Api.V1.VolunteerCoverage _coverage = new();
    private readonly List<(Cid, bool)> _unsized = [];

    /// <summary>The holders that are allocated the current pin or retain it.</summary>
    private readonly List<Holder> _involved = [];

    private long _lastCopies;
    private long _breakingRule;
    private long _limitedByRule;
    private long _onOneMachine;
    private long _inTooFewRegions;
    private long _downToOneCopy;
    private long _downToOneCopyAtMinimum;
    private long _lackingSecondCopy;
    private long _withSingleCopy;

    /// <param name="reports">One for each member, allocated peer and leaving peer, after its first page.</param>
    public CopyCounter(IReadOnlyList<PeerReport> reports)
    {
        var daemons = reports.Select(report => report.IpfsId).Where(id => id.Length > 0).Distinct()
            .ToDictionary(id => id, _ => new IpfsDaemon());
        var regions = reports.Where(report => report.IsCandidate).Select(report => report.Region).OfType<string>().ToHashSet();
        _holders =
        [
            .. reports.Select(report => new Holder(report, daemons.GetValueOrDefault(report.IpfsId) ?? new IpfsDaemon())
            {
                CanLeaveRegion = report.Region is not null && regions.Count > (regions.Contains(report.Region) ? 1 : 0),
            }),
        ];
        _regions = new(reports);
        foreach (var holder in _holders)
            holder.Daemon.ServesLeavingPeer |= holder.Report.IsLeaving;
        _memberDaemons = _holders.Where(holder => holder.Report.IsMember).Select(holder => holder.Daemon).Distinct().Count();
    }

    /// <inheritdoc cref="CensusQuery.LosesIpfsDaemons"/>
    public bool LosesIpfsDaemons { get; init; } = true;

    /// <summary>Pins made up to this time, in Unix seconds, may have their only copy on a peer that does not answer now.</summary>
    public long UnknownUntil { get; init; } = long.MinValue;

    /// <summary>Whether a known member or its IPFS daemon does not respond, and no drain has dismissed it.</summary>
    public bool MissesMember { get; init; }

    /// <summary>
    /// Returns whether a requested content may have had a copy, whatever its holders remember. The date of its pin does not tell, because
    /// users pin content again when they cannot read it.
    /// </summary>
    public Func<Cid, bool> MayHaveHadCopy { get; init; } = static _ => true;

    /// <summary>Returns whether only users want a content, and have pinned it by its CID.</summary>
    public Func<Cid, bool> IsRequestedByCid { get; init; } = static _ => false;

    private bool IsOnVolunteer => _involved.Exists(static holder => holder is { IsChosen: true, State: CopyState.Good });

    /// <summary>Moves all reports to a CID. Returns one that needs its next page first; null when all are there.</summary>
    public PeerReport? Seek(ReadOnlySpan<byte> cid)
    {
        foreach (var holder in _holders)
        {
            if (!holder.Report.TrySeek(cid))
                return holder.Report;
        }

        return null;
    }

    /// <summary>Counts the pin of the last <see cref="Seek"/>.</summary>
    /// <param name="pin">Its record.</param>
    /// <param name="isCovered">Returns whether a peer that does not list the pin has a good copy; null if that holds for all.</param>
    /// <param name="rule">The state of its placement rule; null if it has none.</param>
    /// <param name="requestedCopies">The copies that its requests get if there are peers for them; 0 if it has no such request.</param>
    public CopyCount Count(in PinRecordView pin, Func<PeerId, bool>? isCovered, RuleVerdict? rule, int requestedCopies)
    {
        MarkAllocations(pin);
        var mayBeRetained = ReadCopies(pin, isCovered);
        var good = CountDaemons(static holder => holder.State.IsReportedWhole() && !holder.IsChosen);
        var reliable = CountDaemons(static holder => holder.IsReliable);
        var needed = Math.Max(1, pin.Replication.IsAllPeers ? _memberDaemons : pin.Replication.Minimum);
        if (requestedCopies > needed)
            needed = Math.Clamp(Math.Min(CountPossibleDaemons(), rule?.Possible.Count ?? int.MaxValue), needed, requestedCopies);
        var health = GetHealth(pin, good, needed, rule);
        var breaksRule = rule is { Misplaced.Count: > 0 };
        var isOnLeaving = _involved.Exists(static holder => holder.Report.IsLeaving);
        var hasFault = _involved.Exists(static holder => holder.IsAllocated && holder.IsFaulty);

        // A waiting copy may be an acknowledged add that the tracker has not seen yet.
        var losesLastCopy = reliable == 0
            && (mayBeRetained || _involved.Exists(static holder => holder.Report.IsLeaving && holder.State != CopyState.Failed));
        _pinsByHealth[(int)health]++;
        _lastCopies += losesLastCopy ? 1 : 0;
        if (pin.Replication.IsAllPeers)
            CountCoverage(pin);
        if (good == 1 && IsShortOfPeers(pin))
        {
            _downToOneCopy++;
            _downToOneCopyAtMinimum += good >= needed ? 1 : 0;
        }

        var lacksSecondCopy = MissesMember && pin.Replication.IsAllPeers && good >= needed && CountTrustedCopies() < SecondCopies.Promised;
        _lackingSecondCopy += lacksSecondCopy ? 1 : 0;
        _onOneMachine += good > 1 && AreHoldersOnOneMachine() ? 1 : 0;
        _inTooFewRegions += _regions.CouldSpread(pin, rule?.Rule) ? 1 : 0;
        _breakingRule += breaksRule ? 1 : 0;
        _limitedByRule += health != PinHealth.Healthy && rule?.Possible.Count < needed ? 1 : 0;
        var count = new CopyCount(health, good, needed, reliable, isOnLeaving, hasFault);
        _withSingleCopy += count.IsSingle ? 1 : 0;
        return count with
        {
            LosesLastCopy = losesLastCopy,
            MayBeRetained = mayBeRetained,
            LacksSecondCopy = lacksSecondCopy,
            AwaitsSpareCopy = good == 0
                && Array.Exists(_holders, static holder => holder.Report is { IsTrusted: true, Current.Repinning: true }),
            BreaksRule = breaksRule,
            AwaitsReplacement = pin.HasReplacedPeers
                && _involved.Exists(static holder => holder is { IsAllocated: true, State: not CopyState.Good }),
            MayRegainRegion = pin.HasReplacedPeers && _regions.HasRoomForRegion(pin),
            LacksAllocations = health == PinHealth.Misplaced && _involved.Count(static holder => holder.IsAllocated) < needed,
        };
    }

    /// <summary>Returns whether the pin that was counted last has a copy in one of these states.</summary>
    public bool HasCopy(ReadOnlySpan<CopyState> states)
    {
        foreach (var holder in _holders)
        {
            if (states.Contains(holder.State))
                return true;
        }

        return false;
    }

    /// <summary>Returns whether all holders of the pin that was counted last know that they have never had a copy of it.</summary>
    public bool HasFailedFromStart(in PinRecordView pin) => _involved.Count > 0 && ShowsNoEarlierCopy(pin)
        && !_involved.Exists(static holder => holder.Report.Presence == PeerPresence.Legacy);

    /// <summary>Returns whether the holders vouch that the last counted pin is a request of users and has never had a copy.</summary>
    public bool IsUnfetched(in PinRecordView pin) => HasFailedFromStart(pin)
        && _involved.TrueForAll(static holder => holder is { IsLate: true } or { Report.Current.FirstFetch: true })
        && !MayHaveHadCopy(Cid.FromBytes(pin.Cid));

    /// <summary>Returns the copies of the pin that was counted last.</summary>
    public IReadOnlyList<PeerCopy> GetCopies() =>
    [
        .. _involved.Select(holder => new PeerCopy(holder.Report.Peer, holder.State)
        {
            IsReliable = holder.IsReliable,
            IsLegacy = holder.Report.Presence == PeerPresence.Legacy,
            Error = holder.AwaitsSample ? NotSampled : holder.Report.Current?.Error ?? holder.Report.Error,
            LacksSpace = holder.Report.Current is { State: CopyState.Failed } failed
                && (failed.HasLacksSpace ? failed.LacksSpace : OlderPeerErrors.RecognizeStatus(failed.Error) == ErrorCause.DiskFull),
            IsQueued = holder.Report is { Presence: PeerPresence.Present, Current.State: CopyState.Waiting } or { Current.Queued: true },
            IsLateHolder = holder.IsLate,
            Since = ToTime(holder.Report.Current?.Since),
            Size = holder.HasOnlyRoot ? 0 : holder.Report.Current?.Size ?? 0,
            FetchedBytes = (ulong)(holder.Report.Current?.Fetch?.Bytes ?? holder.Report.Current?.PausedBytes ?? 0),
            SearchTime = holder.Report.Current is { HasSearchSeconds: true } sought ? TimeSpan.FromSeconds(sought.SearchSeconds) : null,
            CheckedAt = ToTime(holder.Report.Current?.CheckedAt),
            IsVerified = holder.Report.Current?.Verified ?? false,
            Attempts = holder.Report.Current?.Attempts ?? 0,
            Fetch = holder.Report.Current?.Fetch,
            Route = holder.Report.Current?.FetchRoute ?? default,
        }),
    ];

    /// <summary>Returns the sums so far.</summary>
    public CensusSummary Summarize()
    {
        var peers = _holders.Select(holder => new PeerCensus(
            holder.Report.Peer, holder.Report.Presence, holder.Report.Error,
            holder.Copies.ContainsAnyExcept(0) ? States.ToDictionary(state => state, state => holder.Copies[(int)state]) : NoCopies));
        var pins = Healths.ToDictionary(health => health, health => _pinsByHealth[(int)health]);
        return new(pins, _lastCopies, [.. peers])
        {
            BreakingRule = _breakingRule,
            LimitedByRule = _limitedByRule,
            OnOneMachine = _onOneMachine,
            InTooFewRegions = _inTooFewRegions,
            DownToOneCopy = _downToOneCopy,
            DownToOneCopyAtMinimum = _downToOneCopyAtMinimum,
            LackingSecondCopy = _lackingSecondCopy,
            WithSingleCopy = _withSingleCopy,
            Coverage = _coverage,
            Unsized = _unsized,
        };
    }

    // Another peer may send any number.
    private static DateTimeOffset? ToTime(Contracts.V1.Time? time) =>
        time is { Seconds: > 0 and < 100_000_000_000 } ? time.ToDateTimeOffset() : null;

    /// <summary>Returns whether a pin asks for several copies while a peer that could hold one is missing.</summary>
    private bool IsShortOfPeers(in PinRecordView pin) => (pin.Replication.IsAllPeers || pin.Replication.Maximum > 1)
        && (MissesMember || _involved.Exists(static holder => holder.State == CopyState.Absent));

    private void CountCoverage(in PinRecordView pin)
    {
        // A volunteer could report any size.
        var measured = _involved.Find(static holder =>
            holder is { IsChosen: false, State: CopyState.Good, Report: { IsTrusted: true, Current: not null } });
        var bytes = long.CreateSaturating(measured?.Report.Current!.Size ?? 0);
        _coverage.Pins++;
        _coverage.Bytes += bytes;
        if (bytes == 0 && pin.MaxDepth != 0)
        {
            _coverage.PinsWithoutSize++;
            if (measured is not null && _unsized.Count < MaxUnsized)
                _unsized.Add((Cid.FromBytes(pin.Cid), IsOnVolunteer));
        }

        if (IsOnVolunteer)
            return;
        _coverage.UncoveredPins++;
        _coverage.UncoveredBytes += bytes;
    }

    private void MarkAllocations(in PinRecordView pin)
    {
        // In CRDT mode a leaving peer that has fallen silent is no member any more, but it still has the pins that are on all peers.
        foreach (var holder in _holders)
            holder.IsAllocated = pin.Replication.IsAllPeers && (holder.Report.IsMember || holder.Report.IsLeaving);
        if (pin.Replication.IsAllPeers)
            return;
        foreach (var peer in pin.Allocations)
        {
            foreach (var holder in _holders)
                holder.IsAllocated |= peer.SequenceEqual(holder.Report.Peer.Bytes);
        }
    }

    /// <summary>Reads each holder's copy from its report. Returns whether a leaving peer may retain one that it does not report.</summary>
    private bool ReadCopies(in PinRecordView pin, Func<PeerId, bool>? isCovered)
    {
        var mayBeRetained = false;
        _involved.Clear();
        foreach (var holder in _holders)
        {
            var report = holder.Report;
            holder.State = report.GetState(holder.IsAllocated, isCovered is null || isCovered(report.Peer), pin.MaxDepth == 0);

            // No copy is expected on a volunteer. One that it lists is shown, but does not make up for a missing one of a member.
            holder.IsChosen = report.IsVolunteer && pin.Replication.IsAllPeers;

            // A volunteer that leaves takes with it whatever it lists, in any state. If it cannot report, it may have chosen any pin.
            var mayTakeCopyAway = report.IsLeaving && (report.Current is not null || report.Presence != PeerPresence.Present);
            if (holder.IsChosen && !mayTakeCopyAway)
            {
                holder.IsAllocated = report.GetState(isAllocated: true, isCovered: false, pin.MaxDepth == 0) == CopyState.Good;
                holder.State = holder.IsAllocated ? CopyState.Good : CopyState.Unspecified;
            }

            holder.AwaitsSample = holder.State.IsReportedWhole()
                && report.HasNewSample?.Invoke(new() { Cid = Cid.FromBytes(pin.Cid), MaxDepth = pin.MaxDepth }) == false;
            if (holder.AwaitsSample)
                holder.State = CopyState.Unknown;
            holder.HasOnlyRoot = report.Current is { Direct: true } && pin.MaxDepth != 0;
            if (holder.State == CopyState.Unspecified)
            {
                mayBeRetained |= report.IsLeaving && report.MayRetainMore;
                continue;
            }

            holder.IsReliable = RelianceRule.Accepts(new CopyEvidence(holder.State)
            {
                IsUntrusted = !report.IsTrusted || holder.IsChosen,
                IsLeaving = report.IsLeaving || report.IsClosed || pin.IsLeaving(report.Peer),
                SharesIpfsDaemon = LosesIpfsDaemons && holder.Daemon.ServesLeavingPeer,
            });
            holder.Copies[(int)holder.State]++;
            _involved.Add(holder);
        }

        return mayBeRetained;
    }

    /// <summary>Counts the IPFS daemons of the selected holders, because peers that share one have only one copy.</summary>
    private static int CountDaemons(ReadOnlySpan<Holder> holders, Predicate<Holder> isSelected)
    {
        foreach (var holder in holders)
            holder.Daemon.IsCounted = false;
        var count = 0;
        foreach (var holder in holders)
        {
            if (holder.Daemon.IsCounted || !isSelected(holder))
                continue;
            holder.Daemon.IsCounted = true;
            count++;
        }

        return count;
    }

    private int CountDaemons(Predicate<Holder> isSelected) => CountDaemons(CollectionsMarshal.AsSpan(_involved), isSelected);

    private int CountTrustedCopies() =>
        CountDaemons(static holder => holder.State.IsReportedWhole() && holder is { IsChosen: false, Report.IsTrusted: true });

    /// <summary>Counts the IPFS daemons that could have a reliable copy. A dead holder counts until it is replaced or drained.</summary>
    private int CountPossibleDaemons() => CountDaemons(_holders, static holder => (holder.IsAllocated || holder.Report.IsMember)
        && holder.Report is { IsTrusted: true, MayReceive: true, IsLeaving: false, IsClosed: false });

    private PinHealth GetHealth(in PinRecordView pin, int good, int needed, RuleVerdict? rule)
    {
        if (good == 0 && !IsOnVolunteer)
            return IsFirstFetch(pin) ? PinHealth.Pending : IsUnfetched(pin) ? PinHealth.Unfetched : PinHealth.Unavailable;
        if (good < needed)
            return PinHealth.Degraded;
        var isRetained = _involved.Exists(static holder => !holder.IsAllocated);
        var isInWrongPlace = rule is null ? IsNeedlesslyInOneRegion(pin) : rule.Misplaced.Count > 0;
        return isRetained || isInWrongPlace ? PinHealth.Misplaced : PinHealth.Healthy;
    }

    /// <summary>Returns whether a pin without a copy is being fetched, and nothing suggests that it ever had one.</summary>
    private bool IsFirstFetch(in PinRecordView pin) =>
        ShowsNoEarlierCopy(pin) && _involved.Exists(static holder => holder.State == CopyState.Waiting && !holder.IsRetryingInVain);

    /// <remarks>A new write may have replaced the holder that lost the content, so all trusted peers are believed about a loss.</remarks>
    private bool ShowsNoEarlierCopy(in PinRecordView pin) => pin.Created > UnknownUntil
        && _involved.TrueForAll(static holder => holder.State is CopyState.Waiting or CopyState.Failed && !holder.MayBeLost)
        && !Array.Exists(_holders, static holder => holder is { MayBeLost: true, Report.IsTrusted: true })
        && (!Array.Exists(_holders, static holder => holder.IsLate) || MayIgnoreLateHolders(pin));

    /// <summary>A late holder leaves the past of a user's request to the earlier holders, of which one must be left.</summary>
    private bool MayIgnoreLateHolders(in PinRecordView pin) =>
        _involved.Exists(static holder => holder is { IsLate: false, Report.Current: not null })
        && IsRequestedByCid(Cid.FromBytes(pin.Cid));

    /// <summary>A holder that is away or still fetching counts too, because the health of the pin tells of that.</summary>
    private bool AreHoldersOnOneMachine()
    {
        foreach (var holder in _involved)
        {
            if (holder.Report.Machine is null || holder.Report.Machine != _involved[0].Report.Machine)
                return false;
        }

        return true;
    }

    /// <summary>Returns whether several copies are in one region although another one has room, and no user chose so.</summary>
    private bool IsNeedlesslyInOneRegion(in PinRecordView pin)
    {
        if (pin.Replication.IsAllPeers || pin.HasUserAllocations || _involved.Count < 2)
            return false;
        foreach (var holder in _involved)
        {
            if (!holder.CanLeaveRegion || holder.Report.Region != _involved[0].Report.Region)
                return false;
        }

        return true;
    }

    /// <summary>A peer with its sums. The settable properties describe its copy of the current pin.</summary>
    private sealed class Holder(PeerReport report, IpfsDaemon daemon)
    {
        public PeerReport Report => report;

        public IpfsDaemon Daemon => daemon;

        public bool CanLeaveRegion { get; init; }

        public long[] Copies { get; } = new long[(int)CopyState.Unknown + 1];

        public bool IsAllocated { get; set; }

        /// <summary>Whether it is a volunteer that may give the copy up at any time.</summary>
        public bool IsChosen { get; set; }

        public CopyState State { get; set; }

        public bool IsReliable { get; set; }

        public bool AwaitsSample { get; set; }

        /// <summary>Whether it reports a direct pin of what is now recursive, whose size is not that of the content.</summary>
        public bool HasOnlyRoot { get; set; }

        public bool IsFaulty => State is CopyState.Failed or CopyState.Damaged or CopyState.Absent;

        public bool MayBeLost => report.Current is { MayBeLost: true, LateHolder: false };

        public bool IsLate => report.Current is { LateHolder: true };

        /// <summary>Whether an earlier attempt to fetch has failed, and the running one, if any, has received nothing.</summary>
        public bool IsRetryingInVain => report.Current switch
        {
            null => false,
            { Fetch: null } queued => queued.Attempts > 0,
            var running => running.Attempts > 1 && running.Fetch is { Blocks: 0, Bytes: 0 },
        };
    }

    private sealed class IpfsDaemon
    {
        public bool ServesLeavingPeer { get; set; }

        public bool IsCounted { get; set; }
    }
}
