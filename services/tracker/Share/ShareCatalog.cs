using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Model.PinningService;
using Cluster.Tracker.Pinset;
using DurableFiles;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Share;

/// <summary>The pins that a volunteer could hold, with the file that caches them. Only the two lookups are thread-safe.</summary>
internal sealed class ShareCatalog(ShareOptions options, LocalPeer peer, ILogger logger)
{
    /// <summary>The nominal size of a direct pin, which is one block.</summary>
    private const long RootSize = 1;

    /// <summary>The provisional ranks of the updates that wait for the <see cref="VersionMatcher"/>.</summary>
    private readonly HashSet<ulong> _unmatched = [];

    private volatile Dictionary<Cid, ShareEntry> _entries = [];

    /// <summary>The pins that have left the pinset, for as long as a later version may need their ranks or their blocks.</summary>
    private volatile Dictionary<Cid, ShareEntry> _former = [];

    private int _savedHash;

    /// <summary>The pins in the order of their ranks, each together with its other versions.</summary>
    public IReadOnlyList<ShareEntry[]> Ranked { get; private set; } = [];

    public IEnumerable<ShareEntry> Entries => Ranked.SelectMany(static versions => versions);

    public ShareEntry? Find(Cid cid) => _entries.GetValueOrDefault(cid);

    /// <summary>Returns whether the copy of a removed pin must stay for a later version, or until that is known.</summary>
    public bool IsAwaited(Cid cid) => (Find(cid) ?? _former.GetValueOrDefault(cid)) is { Choice: not ShareChoice.Skipped };

    /// <summary>Reads the pinset again. Known pins keep their sizes, ranks and choices.</summary>
    public async Task RefreshAsync(State.StateClient state, CancellationToken cancellationToken)
    {
        Dictionary<Cid, ListedPin> listed = [];
        using var call = state.List(new() { HeldBy = options.Peer }, cancellationToken: cancellationToken);
        await foreach (var page in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            foreach (var pin in page.Pins.Where(static pin => pin.Type != PinType.Meta))
            {
                var source = pin.Options.PinUpdate.ToOptionalCid();
                var name = VersionMatcher.HashName(pin.Options.Name);
                listed[pin.Cid.ToCid()] = new(source, name, GetListedSize(pin), !pin.IsChoosable(peer.Id.Span));
            }
        }

        Dictionary<Cid, ShareEntry> entries = [];
        Dictionary<Cid, ulong> ranks = [];
        var knownRanks = _entries.Values.Concat(_former.Values).Select(static pin => pin.Rank).ToHashSet();
        foreach (var (cid, pin) in listed)
        {
            var entry = entries[cid] = Find(cid) ?? new(cid, GetRank(cid, listed, ranks));
            entry.Name = pin.Name;
            if (pin.Source.IsDefined && !listed.ContainsKey(pin.Source) && knownRanks.Count > 0 && !knownRanks.Contains(entry.Rank))
                _unmatched.Add(entry.Rank);

            // A direct pin has become recursive, or the reverse.
            if (entry.Size == 0 || (entry.Size == RootSize) != (pin.Size == RootSize))
                entry.Size = pin.Size;
            if (pin.IsRequired != (entry.Choice == ShareChoice.Required))
                entry.Choice = pin.IsRequired ? ShareChoice.Required : ShareChoice.Undecided;
        }

        // In this order, a lookup finds a removed pin in one of the two.
        _former = _former.Concat(_entries).Where(each => !entries.ContainsKey(each.Key)).ToDictionary();
        _entries = entries;
        Sort();
    }

    /// <summary>Ranks the updates whose sources are unknown. Returns those whose roots must be read before any choice is made.</summary>
    public List<ShareEntry> MatchVersions()
    {
        if (_unmatched.Count == 0)
            return [];
        var isOpen = Ranked.ToLookup(versions => _unmatched.Contains(versions[0].Rank));
        var open = VersionMatcher.Match([.. isOpen[true]], [.. isOpen[false].SelectMany(static versions => versions), .. _former.Values]);
        _unmatched.IntersectWith(open.Select(static versions => versions[0].Rank));
        Sort();
        return open.ConvertAll(static versions => versions[0]);
    }

    /// <summary>Forgets the removed pins, except those with the rank of a matched update that is still to be fetched.</summary>
    public void ForgetFormer(Func<Cid, bool> hasFailed)
    {
        if (_former.Count == 0 || _unmatched.Count > 0)
            return;
        var awaited = Entries.Where(pin => pin is { IsMatched: true, IsPending: true, HasCopy: false } && !hasFailed(pin.Cid))
            .Select(static pin => pin.Rank).ToHashSet();
        _former = _former.Where(each => awaited.Contains(each.Value.Rank)).ToDictionary();
    }

    public void Load()
    {
        if (!File.Exists(options.Path))
            return;
        try
        {
            Dictionary<Cid, ShareEntry> entries = [];
            using var file = File.OpenRead(options.Path);
            using var input = new CodedInputStream(file);
            var summary = new ShareSummary();
            input.ReadMessage(summary);
            while (!input.IsAtEnd)
            {
                var record = new ShareRecord();
                input.ReadMessage(record);
                var choice = record.Skipped ? ShareChoice.Skipped : ShareChoice.Undecided;
                var size = summary.HasDiskSizes ? record.Size : Math.Min(record.Size, 0);
                if (Cid.TryFromBytes(record.Cid.Span, out var cid, out _) && size >= ShareEntry.NoSize)
                    entries[cid] = new(cid, record.Rank) { Size = size, Choice = choice, Name = record.Name, Links = [.. record.Links] };
            }

            _entries = entries;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            ShareLog.CacheFailed(logger, options.Path, error.Message);
        }
    }

    /// <summary>Writes the file if anything has changed.</summary>
    public void Save(bool isFrozen)
    {
        var summary = Summarize(isFrozen);
        var hash = Entries.Aggregate(
            HashCode.Combine(summary.ToByteString(), _former.Count),
            static (sum, pin) => HashCode.Combine(sum, pin.Cid, pin.Size, pin.Choice, pin.Name, pin.Rank));
        if (hash == _savedHash)
            return;
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, leaveOpen: true))
        {
            output.WriteMessage(summary);

            // A restart must match these updates again, because only that keeps the copies of the former versions.
            var awaited = _former.Values.Select(static pin => pin.Rank).ToHashSet();
            var decided = Entries.Where(pin => !_unmatched.Contains(pin.Rank) && !(pin.IsMatched && awaited.Contains(pin.Rank)));
            foreach (var pin in decided.Concat(_former.Values))
                output.WriteMessage(ToRecord(pin));
        }

        try
        {
            AtomicFile.Write(options.Path, bytes.ToArray());
            _savedHash = hash;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            ShareLog.CacheFailed(logger, options.Path, error.Message);
        }
    }

    private static ShareRecord ToRecord(ShareEntry pin) => new()
    {
        Cid = pin.Cid.ToByteString(),
        Rank = pin.Rank,
        Size = pin.Size,
        Skipped = pin.Choice == ShareChoice.Skipped,
        Name = pin.Name,
        Links = { pin.Links },
    };

    /// <summary>Returns the size that follows from a record; 0 if the root must be read. A piece of an upload needs no copy.</summary>
    private static long GetListedSize(Pin pin) => pin switch
    {
        { MaxDepth: 0 } => RootSize,
        { Type: PinType.Shard, Options.ShardSize: > 0 and var size } => long.CreateSaturating(size),
        { Type: PinType.Data } when pin.Cid.ToCid().Codec is Multicodec.DagPb or Multicodec.Raw && !IsPiece(pin) => 0,
        _ => ShareEntry.NoSize,
    };

    private static bool IsPiece(Pin pin) => UploadPiece.IsPiece(pin.Options.Metadata);

    /// <summary>Returns the rank of the earliest known version, so that updates stay on the volunteers that have their blocks.</summary>
    private ulong GetRank(Cid cid, Dictionary<Cid, ListedPin> listed, Dictionary<Cid, ulong> ranks)
    {
        // After a rollback the versions may form a circle.
        HashSet<Cid> later = [];
        while (FindRank(cid) is null && !ranks.ContainsKey(cid) && listed.GetValueOrDefault(cid).Source.IsDefined && later.Add(cid))
            cid = listed[cid].Source;
        var rank = FindRank(cid) ?? (ranks.TryGetValue(cid, out var found) ? found : ShareRule.GetRank(peer.Id.Span, cid));
        foreach (var version in later)
            ranks[version] = rank;
        return rank;
    }

    private ulong? FindRank(Cid cid) => (Find(cid) ?? _former.GetValueOrDefault(cid))?.Rank;

    private void Sort() =>
        Ranked = [.. _entries.Values.GroupBy(static pin => pin.Rank).OrderBy(static group => group.Key).Select(Enumerable.ToArray)];

    private ShareSummary Summarize(bool isFrozen)
    {
        var summary = new ShareSummary { Pins = _entries.Count, Frozen = isFrozen, HasDiskSizes = true };
        foreach (var pin in Entries)
        {
            summary.Unconfirmed += pin is { HasCopy: true, Choice: ShareChoice.Skipped } ? 1 : 0;
            if (pin.HasCopy)
                summary.Held++;
            else if (pin is { Choice: not ShareChoice.Required } and ({ Size: ShareEntry.NoSize } or { Size: 0, Failures: > 0 }))
                summary.WithoutSize++;
            else if (pin.Size > ShareRule.GetCapacity(options.Budget))
                summary.TooLarge++;
            else if (pin.Choice == ShareChoice.Skipped || pin.Failures > 0)
                summary.WithoutRoom++;
        }

        summary.HeldBytes = Ranked.Sum(versions => versions.Max(pin => pin.HasCopy ? Math.Clamp(pin.Size, 0, options.Budget) : 0));
        return summary;
    }

    private readonly record struct ListedPin(Cid Source, ulong Name, long Size, bool IsRequired);
}
