using Cluster.Model;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Census;

/// <summary>A cursor on the report of one peer, which holds one page. Does no I/O. Not thread-safe.</summary>
public sealed class PeerReport(PeerId peer)
{
    private V1.ReportedCopy[] _page = [];
    private ReadOnlyMemory<byte> _lastCid;
    private int _next;
    private bool _isComplete;
    private bool _mayRetainMore;
    private bool _listsGood;

    public PeerId Peer { get; } = peer;

    /// <summary>Whether pins with replication factor -1 need a copy on the peer.</summary>
    public bool IsMember { get; init; } = true;

    /// <summary>Whether the peer is one of <see cref="CensusQuery.Leaving"/>.</summary>
    public bool IsLeaving { get; init; }

    /// <summary>Whether the peer is being drained or is in maintenance.</summary>
    public bool IsClosed { get; init; }

    /// <summary>Whether the peer is believed when it claims a copy.</summary>
    public bool IsTrusted { get; init; } = true;

    /// <summary>For a follower that has missed a block, tells whether a copy has passed a sample since. Null for other peers.</summary>
    public Func<Pin, bool>? HasNewSample { get; init; }

    /// <summary>Whether the peer holds only those of the pins on all peers that it chooses.</summary>
    public bool IsVolunteer { get; init; }

    /// <summary>Whether the settings permit allocations to the peer.</summary>
    public bool MayReceive { get; init; } = true;

    /// <summary>Whether new copies can be allocated to the peer.</summary>
    public bool IsCandidate { get; init; }

    /// <summary>Null if it is unknown.</summary>
    public string? Region { get; init; }

    /// <inheritdoc cref="Metrics.MetricCache.GetMachine"/>
    public string? Machine { get; init; }

    public PeerPresence Presence { get; private set; }

    public string Error { get; private set; } = string.Empty;

    public string IpfsId { get; private set; } = string.Empty;

    /// <summary>Whether the peer itself has sent anything, if only an error. It is then on this side of any partition.</summary>
    public bool HasAnswered { get; private set; }

    /// <summary>Whether the call to the peer has failed or has timed out without an answer.</summary>
    public bool IsSilent => Presence == PeerPresence.Unreachable || (Presence == PeerPresence.Lagging && !HasAnswered);

    /// <summary>Whether the peer may retain copies that it does not report, as any peer without a complete report may.</summary>
    public bool MayRetainMore => _mayRetainMore || Presence is not (PeerPresence.Present or PeerPresence.Legacy);

    /// <summary>The entry for the CID of the last <see cref="TrySeek"/>, if the report has one.</summary>
    public V1.ReportedCopy? Current { get; private set; }

    /// <summary>Takes the first page, or the next one after <see cref="TrySeek"/> returned false.</summary>
    public void Add(V1.ReportCopiesResponse page)
    {
        HasAnswered = true;
        if (page.Header is { } header)
        {
            Presence = header.Presence;
            Error = header.Error;
            IpfsId = header.IpfsPeerId;
            _mayRetainMore = header.MayRetainMore;
            _listsGood = header.ListsGood;
        }

        _page = [.. page.Copies];
        _next = 0;
        _isComplete = page.Complete;
        var isValid = Presence != PeerPresence.Unspecified && Enum.IsDefined(Presence);
        foreach (var copy in _page)
        {
            isValid &= copy.Cid.Span.SequenceCompareTo(_lastCid.Span) > 0 && copy.State is >= CopyState.Good and <= CopyState.Unknown;
            _lastCid = copy.Cid.Memory;
        }

        if (!isValid)
            Fail(PeerPresence.Unreachable, "its report is malformed");
        else if (Presence is not (PeerPresence.Present or PeerPresence.Legacy))
            Fail(Presence, Error);
    }

    /// <summary>Drops the first page, so that the first page of another report can follow.</summary>
    public void Reset()
    {
        Presence = PeerPresence.Unspecified;
        _page = [];
        _lastCid = default;
    }

    /// <summary>Ends the report: no further copy of the peer counts.</summary>
    public void Fail(PeerPresence presence, string error)
    {
        Presence = presence;
        Error = error;
        _page = [];
        _isComplete = true;
    }

    /// <summary>Returns whether the present page lists a copy that is good for a pin. The cursor does not move.</summary>
    public bool ListsGoodCopy(Pin pin) => Array.Exists(_page, copy => copy.State.IsReportedWhole()
        && (!copy.Direct || pin.MaxDepth == 0) && copy.Cid.Span.SequenceEqual(pin.Cid.Bytes));

    /// <summary>Moves forward to a CID. Returns false if only the next page can tell whether the report has it.</summary>
    public bool TrySeek(ReadOnlySpan<byte> cid)
    {
        Current = null;
        for (; _next < _page.Length; _next++)
        {
            var order = _page[_next].Cid.Span.SequenceCompareTo(cid);
            if (order == 0)
                Current = _page[_next];
            if (order >= 0)
                return true;
        }

        return _isComplete;
    }

    /// <summary>Returns the state of the copy at the cursor; unspecified if the peer is neither allocated nor retains one.</summary>
    /// <param name="isAllocated">Whether the local pinset allocates the CID to the peer.</param>
    /// <param name="isCovered">Whether the report lists exceptions only, and the peer knew of the allocation when it made it.</param>
    /// <param name="isDirect">Whether the root block is enough. A peer that lags may have no more of a pin that is now recursive.</param>
    internal CopyState GetState(bool isAllocated, bool isCovered, bool isDirect)
    {
        var reported = Current is null ? CopyState.Unspecified : Current.State;
        var isHeld = reported.IsReportedWhole();
        if (isHeld && Current!.Direct && !isDirect)
            return isAllocated ? CopyState.Waiting : CopyState.Unspecified;
        if (!isAllocated)
            return Presence == PeerPresence.Present && isHeld ? CopyState.Retained : reported == CopyState.Damaged ? reported : default;
        if (reported != CopyState.Unspecified)
            return isHeld ? CopyState.Good : reported;
        return Presence switch
        {
            PeerPresence.Present when isCovered && !_listsGood => CopyState.Good,
            PeerPresence.Present or PeerPresence.Legacy => CopyState.Waiting,
            PeerPresence.Lagging or PeerPresence.Rejecting => CopyState.Unknown,
            _ => CopyState.Absent,
        };
    }
}
