using Cluster.Contracts;
using Cluster.Pinset.Records;
using Libp2p;

namespace Cluster.Consensus.Census;

/// <summary>Counts the copies of one pin after the other, without I/O and without allocating. Not thread-safe.</summary>
public sealed class CopyCounter
{
    private readonly Holder[] _holders;
    private readonly long[] _pins = new long[(int)PinHealth.Pending + 1];
    private readonly int _memberDaemons;
    private long _lastCopies;
    private long _round;

    /// <param name="reports">One for each member and each allocated peer, after its first page.</param>
    public CopyCounter(IReadOnlyList<PeerReport> reports)
    {
        var daemons = reports.Select(report => report.IpfsId).Where(id => id.Length > 0).Distinct()
            .ToDictionary(id => id, _ => new Daemon());
        var regions = reports.Where(report => report.IsCandidate).Select(report => report.Region).OfType<string>().ToHashSet();
        _holders =
        [
            .. reports.Select(report => new Holder(report, daemons.GetValueOrDefault(report.IpfsId) ?? new Daemon())
            {
                CanLeaveRegion = report.Region is not null && regions.Any(region => region != report.Region),
            }),
        ];
        _memberDaemons = _holders.Where(holder => holder.Report.IsMember).Select(holder => holder.Daemon).Distinct().Count();
    }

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
    public CopyCount Count(in PinRecordView pin, Func<PeerId, bool>? isCovered)
    {
        _round++;
        var isOnAll = pin.Replication.IsAllPeers;
        var isInOneRegion = !isOnAll && MarkAllocations(pin);
        int good = 0, elsewhere = 0, allocated = 0, others = 0, leaving = 0;
        var mayBeRetained = false;
        foreach (var holder in _holders)
        {
            var (report, daemon) = (holder.Report, holder.Daemon);
            var isAllocated = isOnAll ? report.IsMember : holder.AllocatedIn == _round;
            var state = holder.State = report.GetState(isAllocated, isCovered is null || isCovered(report.Peer), pin.MaxDepth == 0);
            if (state == CopyState.None)
            {
                mayBeRetained |= report is { IsLeaving: true, MayRetainMore: true };
                continue;
            }

            holder.Copies[(int)state]++;
            (isAllocated ? ref allocated : ref others) |= Bit(state);
            if (report.IsLeaving)
                leaving |= Bit(state);
            if (state is not (CopyState.Good or CopyState.Retained))
                continue;
            if (daemon.GoodIn != _round)
                (daemon.GoodIn, good) = (_round, good + 1);
            if (report is { IsLeaving: false, IsReliable: true } && daemon.ElsewhereIn != _round)
                (daemon.ElsewhereIn, elsewhere) = (_round, elsewhere + 1);
        }

        var needed = Math.Max(1, isOnAll ? _memberDaemons : pin.Replication.Minimum);
        var health = good >= needed ? others != 0 || isInOneRegion ? PinHealth.Misplaced : PinHealth.Healthy
            : good > 0 ? PinHealth.Degraded
            : ((allocated | others) & ~Bit(CopyState.Failed)) == Bit(CopyState.Waiting) ? PinHealth.Pending
            : PinHealth.Unavailable;
        var hasFault = (allocated & (Bit(CopyState.Failed) | Bit(CopyState.Damaged) | Bit(CopyState.Absent))) != 0;

        // A waiting copy may be an acknowledged add that the tracker has not seen yet.
        var losesLastCopy = elsewhere == 0 && (mayBeRetained || (leaving & ~Bit(CopyState.Failed)) != 0);
        _pins[(int)health]++;
        _lastCopies += losesLastCopy ? 1 : 0;
        return new CopyCount(health, good, needed, elsewhere, leaving != 0, hasFault) { LosesLastCopy = losesLastCopy };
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

    /// <summary>Returns the copies of the pin that was counted last.</summary>
    public IReadOnlyList<PeerCopy> GetCopies() =>
    [
        .. _holders.Where(holder => holder.State != CopyState.None).Select(holder => new PeerCopy(holder.Report.Peer, holder.State)
        {
            Error = holder.Report.Current?.Error ?? holder.Report.Error,
            Since = ToTime(holder.Report.Current?.Since),
            Size = holder.Report.Current?.Size ?? 0,
            FetchedBytes = (ulong)(holder.Report.Current?.Fetch?.Bytes ?? 0),
            CheckedAt = ToTime(holder.Report.Current?.CheckedAt),
            IsVerified = holder.Report.Current?.Verified ?? false,
            Attempts = holder.Report.Current?.Attempts ?? 0,
            Fetch = holder.Report.Current?.Fetch,
        }),
    ];

    /// <summary>Returns the sums so far.</summary>
    public CensusSummary Summarize()
    {
        var peers = _holders.Select(holder => new PeerCensus(
            holder.Report.Peer, holder.Report.Presence, holder.Report.Error,
            Enum.GetValues<CopyState>().Skip(1).ToDictionary(state => state, state => holder.Copies[(int)state])));
        return new(Enum.GetValues<PinHealth>().ToDictionary(health => health, health => _pins[(int)health]), _lastCopies, [.. peers]);
    }

    private static int Bit(CopyState state) => 1 << (int)state;

    // Another peer may send any number.
    private static DateTimeOffset? ToTime(Contracts.V1.Time? time) =>
        time is { Seconds: > 0 and < 100_000_000_000 } ? time.ToDateTimeOffset() : null;

    /// <returns>Whether several copies are in one region although another one has room, and no user chose so.</returns>
    private bool MarkAllocations(in PinRecordView pin)
    {
        Holder? first = null;
        var (count, isInOneRegion) = (0, true);
        foreach (var peer in pin.Allocations)
        {
            foreach (var holder in _holders)
            {
                if (holder.AllocatedIn == _round || !peer.SequenceEqual(holder.Report.Peer.Bytes))
                    continue;
                holder.AllocatedIn = _round;
                first ??= holder;
                count++;
                isInOneRegion &= holder.CanLeaveRegion && holder.Report.Region == first.Report.Region;
                break;
            }
        }

        return count > 1 && isInOneRegion && !pin.HasUserAllocations;
    }

    private sealed class Holder(PeerReport report, Daemon daemon)
    {
        public PeerReport Report => report;

        public Daemon Daemon => daemon;

        public bool CanLeaveRegion { get; init; }

        public long[] Copies { get; } = new long[(int)CopyState.Unknown + 1];

        public long AllocatedIn { get; set; }

        public CopyState State { get; set; }
    }

    /// <summary>The rounds in which an IPFS daemon was last counted.</summary>
    private sealed class Daemon
    {
        public long GoodIn { get; set; }

        public long ElsewhereIn { get; set; }
    }
}
