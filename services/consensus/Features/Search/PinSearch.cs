using Cluster.Consensus.Census;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.Search;
using Cluster.Pinset.SystemRecords;
using Google.Protobuf;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Search;

/// <summary>Finds one page of pins, in the pinset or among those of one owner. For one use.</summary>
public sealed class PinSearch(
    StateSnapshot snapshot, SiteCatalog sites, V1.SearchPinsRequest request, ICopyCensus census, TimeProvider timeProvider)
{
    private const int MaxPageBytes = 3 << 20;
    private const int MaxOwners = 100;
    private const int MaxSortedPins = 1024;

    // Identifiers grow by this much at most when the gateway turns them into text.
    private const int TextBytesPerIdentifier = 32;

    private static readonly TimeSpan StepDuration = TimeSpan.FromMilliseconds(250);

    private readonly PinQuery _query = new(request);
    private readonly List<(Cid Cid, byte[] Key)> _found = [];

    // The requests of versions are hidden, so the list of an owner never has them.
    private readonly SiteContent? _omitted =
        request is { OmitSiteContent: true, Owner: "" } ? new(snapshot, sites, timeProvider.GetUtcNow()) : null;

    private readonly VersionedPins _versions = new(snapshot, request.Owner);

    private long _searched;
    private long? _started;

    private bool HasOwner => request.Owner.Length > 0;

    public async Task<V1.SearchPinsResponse> RunAsync(CancellationToken cancellationToken)
    {
        var rest = await ScanAsync(cancellationToken);
        if (rest is not null && _found.Count < _query.PageSize && _query.WantsExceptions && !HasOwner)
            rest = await SearchExceptionsAsync(rest, cancellationToken);
        var page = CreatePage(rest);

        // The count reads all versions, so a list gets it only once.
        if (request.OmitSiteContent && request.PageToken.IsEmpty)
            page.SiteContentCount = _omitted?.Count(cancellationToken) ?? 0;
        if (request.OmitOldVersions && request.PageToken.IsEmpty)
            page.OldVersionCount = _versions.CountOld(cancellationToken);
        return page;
    }

    private bool Matches(Pin pin) =>
        _query.Matches(pin) && _omitted?.Contains(pin) != true && !(request.OmitOldVersions && _versions.IsOld(pin))
        && (HasOwner || !snapshot.Uploads.IsOnlyPiece(pin));

    private Pin? Find(Cid cid) => HasOwner ? snapshot.Owned.Find(request.Owner, cid) : snapshot.Find(cid);

    /// <summary>The stored pin has no expiry while requests keep it, but it ends when all its claims have expired.</summary>
    private Pin WithExpiry(Pin pin) =>
        HasOwner ? pin : snapshot.Requests.ShowExpiry(pin);

    /// <returns>The range that remains; null at the end.</returns>
    private async Task<IndexRange?> ScanAsync(CancellationToken cancellationToken)
    {
        var matches = _query.NeedsCensus ? [] : _found;
        IndexRange? rest = null;
        foreach (var pin in ListCandidates())
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (IsStepOver())
            {
                rest = _query.Range.At(_query.Index.GetKey(pin)!);
                break;
            }

            _searched++;
            if (Matches(pin))
                matches.Add((pin.Cid, _query.Index.GetKey(pin)!));
            if (matches != _found && matches.Count == CopyLimits.MaxCids)
                await MatchCopiesAsync(matches, cancellationToken);
        }

        if (matches != _found)
            await MatchCopiesAsync(matches, cancellationToken);
        return rest;
    }

    private IEnumerable<Pin> ListCandidates()
    {
        if (_query.Cid.IsDefined)
            return Sort((Find(_query.Cid) ?? (_query.Cid.TryGetOtherVersion(out var other) ? Find(other) : null)) is { } pin ? [pin] : []);

        // A user who types the start of a pin's CID wants that pin, and need not wait for a scan of all names.
        if (_query.CidStart is { } start
            && start.Ranges.SelectMany(range => Scan(PinIndex.ByCid, range, null)).Take(MaxSortedPins + 1).ToList()
                is { Count: > 0 and <= MaxSortedPins } few)
        {
            return Sort(few);
        }

        var named = _query.Names is { } names && _query.Index != PinIndex.ByName ? Scan(PinIndex.ByName, names, null) : null;
        return named is not null && !named.Skip(MaxSortedPins).Any() ? Sort(named) : Scan(_query.Index, _query.Range, NeedsDecoding);
    }

    private IEnumerable<Pin> Scan(PinIndex index, IndexRange range, Func<ReadOnlySpan<byte>, bool>? filter) =>
        HasOwner ? index.ScanOwned(snapshot, range, request.Owner) : index.Scan(snapshot, range, filter);

    private bool IsStepOver()
    {
        _started ??= timeProvider.GetTimestamp();
        return _searched > 0 && (_found.Count >= _query.PageSize || timeProvider.GetElapsedTime(_started.Value) >= StepDuration);
    }

    /// <summary>Passes possible matches and the pin at which the step ends, and counts the others.</summary>
    private bool NeedsDecoding(ReadOnlySpan<byte> record)
    {
        if (_query.MayMatch(record) || IsStepOver())
            return true;
        _searched++;
        return false;
    }

    private IEnumerable<Pin> Sort(IEnumerable<Pin> pins)
    {
        var first = new FirstPins(_query.Index, _query.Range, MaxSortedPins);
        foreach (var pin in pins.Where(Matches))
            first.Add(pin);
        return first.ToList().Select(entry => Find(entry.Cid)!);
    }

    private async Task MatchCopiesAsync(List<(Cid Cid, byte[] Key)> candidates, CancellationToken cancellationToken)
    {
        var matching = new HashSet<Cid>();
        await VisitAsync(new() { Cids = [.. candidates.Select(pin => pin.Cid)] }, pin => matching.Add(pin.Cid), cancellationToken);
        _found.AddRange(candidates.Where(pin => matching.Contains(pin.Cid) || IsWantedFailure(pin.Cid)));
        candidates.Clear();
    }

    /// <summary>A request that has failed, or whose content an administrator has unpinned, has no copy that could match.</summary>
    private bool IsWantedFailure(Cid cid) => HasOwner && request.Peer.IsEmpty
        && (_query.States.Length == 0 || _query.States.Contains(CopyState.Failed))
        && (request.Health.Count == 0 || request.Health.Contains(PinHealth.Unavailable))
        && snapshot.Find(snapshot.Owned.FindNewest(request.Owner, cid)!.HeldCid) is null;

    private async Task<IndexRange?> SearchExceptionsAsync(IndexRange range, CancellationToken cancellationToken)
    {
        var first = new FirstPins(_query.Index, range, _query.PageSize);
        await VisitAsync(new() { States = _query.States.Length > 0 ? _query.States : null }, Add, cancellationToken);
        var sorted = first.ToList();
        _found.AddRange(sorted);
        return sorted.Count == _query.PageSize ? range.After(sorted[^1].Key) : null;

        void Add(Pin counted)
        {
            // The census has a later snapshot.
            if (Find(counted.Cid) is { } pin && Matches(pin))
                first.Add(pin);
        }
    }

    private Task<CensusSummary> VisitAsync(CensusQuery query, Action<Pin> onMatch, CancellationToken cancellationToken) =>
        census.TakeAsync(query with { Filter = _query.Matches, VisitsRoots = true }, pin =>
        {
            if (_query.States.Length == 0 || pin.Copies.Any(_query.Matches))
                onMatch(pin.Pin);
            return new(true);
        }, cancellationToken);

    private V1.SearchPinsResponse CreatePage(IndexRange? rest)
    {
        var (pins, bytes) = (new List<V1.FoundPin>(), 0);
        foreach (var (cid, _) in _found)
        {
            var owners = HasOwner ? [request.Owner] : snapshot.Owned.GetOwners(cid).Order(StringComparer.Ordinal).Take(MaxOwners);
            var pin = Find(cid)!;
            var found = new V1.FoundPin { Pin = WithExpiry(pin).ToMessage(), Owners = { owners } };
            found.Editable = HasOwner || Pinning.PinEditor.IsEditable(pin);
            found.Folder = _versions.Describe(pin);
            if (!HasOwner && Pinning.EndingRule.IsShared(snapshot, pin))
                found.OwnOptions = Pinset.Claims.ClaimRule.GetOwn(pin)!.Options.ToMessage();
            bytes += found.CalculateSize() + (TextBytesPerIdentifier * (found.Pin.Allocations.Count + found.Pin.Options.Origins.Count));
            if (pins.Count == _query.PageSize || (pins.Count > 0 && bytes > MaxPageBytes))
            {
                rest = _query.Range.After(_found[pins.Count - 1].Key);
                break;
            }

            pins.Add(found);
        }

        var isBackward = _query.IsBackward;
        if (isBackward)
            pins.Reverse();
        var onward = rest is null ? ByteString.Empty : _query.CreateToken(rest, isBackward);
        var back = request.PageToken.IsEmpty ? ByteString.Empty : _query.CreateToken(_query.Range, !isBackward);
        return new V1.SearchPinsResponse
        {
            Pins = { pins },
            NextPageToken = isBackward ? back : onward,
            PreviousPageToken = isBackward ? onward : back,
            SearchedCount = _searched,
            TotalCount = HasOwner ? snapshot.Owned.GetUsage(request.Owner).Pins : snapshot.CountListedPins(),
        };
    }
}
