using System.Text;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.Search;

/// <summary>An order in which the database holds pins. Keys stay valid across snapshots and are the same on all peers.</summary>
public sealed class PinIndex
{
    private readonly byte _kind;

    private PinIndex(byte kind) => _kind = kind;

    public static PinIndex ByCid { get; } = new(StateKeys.Pins);

    public static PinIndex ByCreation { get; } = new(StateKeys.ByCreation);

    /// <summary>The pins that have a name.</summary>
    public static PinIndex ByName { get; } = new(StateKeys.ByName);

    /// <summary>The pins that expire.</summary>
    public static PinIndex ByExpiry { get; } = new(StateKeys.ByExpiry);

    /// <summary>Returns the keys of <see cref="ByName"/> that can have this name, or a name that begins so in any case.</summary>
    public static IndexRange GetNameRange(string name, bool isPrefix)
    {
        var start = isPrefix
            ? new KeyBuilder().AddName(Encoding.UTF8.GetBytes(SimilarNames.GetSortKey(name))).Span[..^2]
            : new KeyBuilder().AddPinName(Encoding.UTF8.GetBytes(name)).Span;
        return start.IsEmpty ? IndexRange.All : new([.. start], KeyRange.EndOfPrefix(start)!);
    }

    /// <summary>Returns the keys of an index of times from one Unix second to before another.</summary>
    public static IndexRange GetTimeRange(long start, long end) =>
        new([.. new KeyBuilder().AddTime(start).Span], [.. new KeyBuilder().AddTime(end).Span]);

    /// <summary>Returns the key of a pin; null if the index leaves it out.</summary>
    public byte[]? GetKey(Pin pin) => AddKey(new KeyBuilder(), pin)?.Span.ToArray();

    /// <summary>Lists the pins of a range whose records pass a filter. The snapshot must outlive the enumeration.</summary>
    public IEnumerable<Pin> Scan(StateSnapshot snapshot, IndexRange range, Func<ReadOnlySpan<byte>, bool>? filter = null)
    {
        if (!range.Contains(range.Start))
            yield break;
        var (key, generation) = (new KeyBuilder(), snapshot.Totals.Generation);
        var prefix = key.Begin(generation, _kind).Span.ToArray();
        using var rows = Open(snapshot, prefix, range);
        while (range.IsDescending ? rows.MovePrevious() : rows.MoveNext())
        {
            if ((_kind == StateKeys.Pins ? Read(rows.Value) : Fetch(GetCid(rows.Key[prefix.Length..]))) is { } pin)
                yield return pin;
        }

        Pin? Read(ReadOnlySpan<byte> row) => filter?.Invoke(row[sizeof(ulong)..]) == false ? null : PinRecord.Read(row[sizeof(ulong)..]);

        Pin? Fetch(ReadOnlySpan<byte> cid)
        {
            using var row = snapshot.Database.Get(key.Begin(generation, StateKeys.Pins).Add(cid).Span, snapshot.Native);
            return Read(row.Span);
        }
    }

    /// <summary>Lists the pins of a range as their owner sees them. The snapshot must outlive the enumeration.</summary>
    public IEnumerable<Pin> ScanOwned(StateSnapshot snapshot, IndexRange range, string owner)
    {
        if (!range.Contains(range.Start))
            yield break;
        var prefix = BeginOwned(new KeyBuilder(), snapshot.Totals.Generation, owner).Span.ToArray();

        // A request ID follows the key, so the rows of a key lie beyond the position just after it.
        using var rows = Open(snapshot, prefix, range.End is [.. var last, 0] ? range with { End = [.. last, 0xFF] } : range);
        while (range.IsDescending ? rows.MovePrevious() : rows.MoveNext())
        {
            var key = rows.Key[prefix.Length..^PinningRequestId.Size];
            var id = PinningRequestId.FromBytes(rows.Key[^PinningRequestId.Size..]);
            if (range.Contains(key) && snapshot.Owned.FindNewest(owner, Cid.FromBytes(GetCid(key))) is { } newest && newest.Id == id)
                yield return newest.ToOwnedPin(snapshot.Find(newest.Cid));
        }
    }

    internal KeyBuilder BeginOwned(KeyBuilder key, byte generation, string owner) =>
        _kind == StateKeys.Pins ? key.BeginOwner(generation, owner) : key.BeginOrder(generation, _kind, owner);

    internal KeyBuilder? AddKey(KeyBuilder key, Pin pin) => (_kind switch
    {
        StateKeys.Pins => key,
        StateKeys.ByCreation => key.AddTime(pin.Timestamp.IsZero ? 0 : pin.Timestamp.UnixSeconds),
        StateKeys.ByExpiry when !pin.Options.ExpireAt.IsZero => key.AddTime(pin.Options.ExpireAt.UnixSeconds),
        StateKeys.ByName when pin.Options.Name.Length > 0 => key.AddPinName(Encoding.UTF8.GetBytes(pin.Options.Name)),
        _ => null,
    })?.Add(pin.Cid.Bytes);

    private static Cursor Open(StateSnapshot snapshot, byte[] prefix, IndexRange range) => snapshot.Database.CreateCursor(
        CursorRange.FromRange([.. prefix, .. range.Start], [.. prefix, .. range.End]), snapshot.Native, fillCache: false);

    private static ReadOnlySpan<byte> SkipName(ReadOnlySpan<byte> key) => key[(key.IndexOf("\0\u0001"u8) + 2)..];

    private ReadOnlySpan<byte> GetCid(ReadOnlySpan<byte> key) => _kind switch
    {
        StateKeys.Pins => key,
        StateKeys.ByName => SkipName(SkipName(key)),
        _ => key[sizeof(long)..],
    };
}
