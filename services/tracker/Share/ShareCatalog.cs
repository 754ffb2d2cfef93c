using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Model.PinningService;
using Cluster.Tracker.Pinset;
using DurableFiles;
using Google.Protobuf;
using Grpc.Core;
using Ipld;

namespace Cluster.Tracker.Share;

/// <summary>The pins that a volunteer could hold, with the file that caches them. Only <see cref="Find"/> is thread-safe.</summary>
internal sealed class ShareCatalog(ShareOptions options, LocalPeer peer, ILogger logger)
{
    /// <summary>The nominal size of a direct pin, which is one block.</summary>
    private const long RootSize = 1;

    private volatile Dictionary<Cid, ShareEntry> _entries = [];
    private int _savedHash;

    /// <summary>The pins in the order of their ranks, each together with its other versions.</summary>
    public IReadOnlyList<ShareEntry[]> Ranked { get; private set; } = [];

    public IEnumerable<ShareEntry> Entries => Ranked.SelectMany(static versions => versions);

    public ShareEntry? Find(Cid cid) => _entries.GetValueOrDefault(cid);

    /// <summary>Reads the pinset again. Known pins keep their sizes, ranks and choices.</summary>
    public async Task RefreshAsync(State.StateClient state, CancellationToken cancellationToken)
    {
        Dictionary<Cid, ListedPin> listed = [];
        using var call = state.List(new() { HeldBy = options.Peer }, cancellationToken: cancellationToken);
        await foreach (var page in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            foreach (var pin in page.Pins.Where(static pin => pin.Type != PinType.Meta))
                listed[pin.Cid.ToCid()] = new(pin.Options.PinUpdate.ToOptionalCid(), GetListedSize(pin), !pin.IsChoosable(peer.Id.Span));
        }

        Dictionary<Cid, ShareEntry> entries = [];
        Dictionary<Cid, ulong> ranks = [];
        foreach (var (cid, pin) in listed)
        {
            var entry = entries[cid] = Find(cid) ?? new(cid, GetRank(cid, listed, ranks));

            // A direct pin has become recursive, or the reverse.
            if (entry.Size == 0 || (entry.Size == RootSize) != (pin.Size == RootSize))
                entry.Size = pin.Size;
            if (pin.IsRequired != (entry.Choice == ShareChoice.Required))
                entry.Choice = pin.IsRequired ? ShareChoice.Required : ShareChoice.Undecided;
        }

        _entries = entries;
        Ranked = [.. entries.Values.GroupBy(static pin => pin.Rank).OrderBy(static group => group.Key).Select(Enumerable.ToArray)];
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
            input.ReadMessage(new ShareSummary());
            while (!input.IsAtEnd)
            {
                var record = new ShareRecord();
                input.ReadMessage(record);
                var choice = record.Skipped ? ShareChoice.Skipped : ShareChoice.Undecided;
                if (Cid.TryFromBytes(record.Cid.Span, out var cid, out _) && record.Size >= ShareEntry.NoSize)
                    entries[cid] = new(cid, record.Rank) { Size = record.Size, Choice = choice };
            }

            _entries = entries;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            ShareLog.CacheFailed(logger, options.Path, error.Message);
        }
    }

    /// <summary>Writes the file if anything has changed.</summary>
    public void Save(Func<Cid, bool> hasCopy, bool isFrozen)
    {
        var summary = Summarize(hasCopy, isFrozen);
        var hash = Entries.Aggregate(
            summary.ToByteString().GetHashCode(), static (sum, pin) => HashCode.Combine(sum, pin.Cid, pin.Size, pin.Choice));
        if (hash == _savedHash)
            return;
        using var bytes = new MemoryStream();
        using (var output = new CodedOutputStream(bytes, leaveOpen: true))
        {
            output.WriteMessage(summary);
            foreach (var pin in Entries)
            {
                var skipped = pin.Choice == ShareChoice.Skipped;
                output.WriteMessage(new ShareRecord { Cid = pin.Cid.ToByteString(), Rank = pin.Rank, Size = pin.Size, Skipped = skipped });
            }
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
        while (Find(cid) is null && !ranks.ContainsKey(cid) && listed.GetValueOrDefault(cid).Source.IsDefined && later.Add(cid))
            cid = listed[cid].Source;
        var rank = Find(cid)?.Rank ?? (ranks.TryGetValue(cid, out var found) ? found : ShareRule.GetRank(peer.Id.Span, cid));
        foreach (var version in later)
            ranks[version] = rank;
        return rank;
    }

    private ShareSummary Summarize(Func<Cid, bool> hasCopy, bool isFrozen)
    {
        var summary = new ShareSummary { Pins = _entries.Count, Frozen = isFrozen };
        foreach (var pin in Entries)
        {
            if (hasCopy(pin.Cid))
                summary.Held++;
            else if (pin is { Choice: not ShareChoice.Required } and ({ Size: ShareEntry.NoSize } or { Size: 0, Failures: > 0 }))
                summary.WithoutSize++;
            else if (pin.Size > ShareRule.GetCapacity(options.Budget))
                summary.TooLarge++;
            else if (pin.Choice == ShareChoice.Skipped || pin.Failures > 0)
                summary.WithoutRoom++;
        }

        summary.HeldBytes = Ranked.Sum(versions => versions.Max(pin => hasCopy(pin.Cid) ? Math.Clamp(pin.Size, 0, options.Budget) : 0));
        return summary;
    }

    private readonly record struct ListedPin(Cid Source, long Size, bool IsRequired);
}
