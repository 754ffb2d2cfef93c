using System.Text;
using Cluster.Model;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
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

    /// <summary>Returns the keys of <see cref="ByName"/> that can have this name, or a name that begins so.</summary>
    public static IndexRange GetNameRange(string name, bool isPrefix)
    {
        var start = new KeyBuilder().AddName(Encoding.UTF8.GetBytes(name)).Span[..^(isPrefix ? 2 : 0)];
        return new([.. start], KeyRange.EndOfPrefix(start)!);
    }

    /// <summary>Returns the keys of an index of times from one Unix second to before another.</summary>
    public static IndexRange GetTimeRange(long start, long end) =>
        new([.. new KeyBuilder().AddTime(start).Span], [.. new KeyBuilder().AddTime(end).Span]);

    /// <summary>Returns the key of a pin; null if the index leaves it out.</summary>
    public byte[]? GetKey(Pin pin)
    {
        var key = _kind switch
        {
            StateKeys.Pins => new KeyBuilder(),
            StateKeys.ByCreation => new KeyBuilder().AddTime(pin.Timestamp.IsZero ? 0 : pin.Timestamp.UnixSeconds),
            StateKeys.ByExpiry when !pin.Options.ExpireAt.IsZero => new KeyBuilder().AddTime(pin.Options.ExpireAt.UnixSeconds),
            StateKeys.ByName when pin.Options.Name.Length > 0 => new KeyBuilder().AddName(Encoding.UTF8.GetBytes(pin.Options.Name)),
            _ => null,
        };
        return key?.Add(pin.Cid.Bytes).Span.ToArray();
    }

    /// <summary>Lists the pins of a range. The snapshot must outlive the enumeration.</summary>
    public IEnumerable<Pin> Scan(StateSnapshot snapshot, IndexRange range)
    {
        if (!range.Contains(range.Start))
            yield break;
        var prefix = new KeyBuilder().Begin(snapshot.Totals.Generation, _kind).Span.ToArray();
        using var rows = snapshot.Database.CreateCursor(
            CursorRange.FromRange([.. prefix, .. range.Start], [.. prefix, .. range.End]), snapshot.Native, fillCache: false);
        while (range.IsDescending ? rows.MovePrevious() : rows.MoveNext())
            yield return _kind == StateKeys.Pins ? PinRecord.Read(rows.Value[8..]) : snapshot.Find(GetCid(rows.Key[prefix.Length..]))!;
    }

    private Cid GetCid(ReadOnlySpan<byte> key) =>
        Cid.FromBytes(_kind == StateKeys.ByName ? key[(key.IndexOf("\0\u0001"u8) + 2)..] : key[sizeof(long)..]);
}
