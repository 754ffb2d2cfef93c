using System.Buffers.Binary;
using Cluster.Model.PinningService;
using Cluster.Pinset.Keys;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>The <see cref="ListIndex"/> in a snapshot. Ranges of time are microseconds since 1970, without their end.</summary>
public sealed class ListIndexReader(StateSnapshot snapshot)
{
    /// <summary>Whether the index has all entries.</summary>
    public bool IsBuilt => ListIndex.End.SequenceEqual(snapshot.Database.GetBytes(ListKeys.GetPrefix(Generation), snapshot.Native));

    /// <summary>The state of the build.</summary>
    public ListIndexProgress Progress => new(IsBuilt, BuiltRows, (long)snapshot.Totals.Count + (long)snapshot.Requests.Totals.Requests);

    internal long BuiltRows => snapshot.Database.GetBytes(ListKeys.GetBuiltRows(Generation), snapshot.Native) is { } row
        ? BinaryPrimitives.ReadInt64LittleEndian(row)
        : 0;

    private byte Generation => snapshot.Totals.Generation;

    /// <summary>Lists the entries that have a term, the newest first.</summary>
    public IEnumerable<PinningEntry> Read(ListScope scope, ListTerm term, long from, long to)
    {
        var prefix = new KeyBuilder().BeginTerm(Generation, scope, term);
        var rowAt = prefix.Span.Length + sizeof(long);
        using var rows = Open(prefix, from, to);
        while (rows.MovePrevious())
        {
            if (Find(rows.Key[rowAt..]) is { } entry)
                yield return entry;
        }
    }

    /// <summary>Counts the entries that have a term, up to a maximum. For <see cref="ListTerm.All"/> the cost is constant.</summary>
    public long Count(ListScope scope, ListTerm term, long from, long to, long max = long.MaxValue) => term == ListTerm.All
        ? Math.Clamp(CountBefore(scope, to) - CountBefore(scope, from), 0, max)
        : CountRows(scope, term, from, to, max);

    private PinningEntry? Find(ReadOnlySpan<byte> row)
    {
        if (row[0] == StateKeys.Pins)
            return snapshot.Find(Cid.FromBytes(row[1..])) is { } pin ? new(pin) : null;
        return snapshot.Requests.FindRequest(PinningRequestId.FromBytes(row[1..])) is { } request ? new(request) : null;
    }

    private long CountBefore(ListScope scope, long time)
    {
        var (count, from) = (0L, long.MinValue);
        for (var level = ListKeys.PeriodBits.Length - 1; level >= 0; level--)
        {
            var to = ListKeys.GetPeriod(time, ListKeys.PeriodBits[level]);
            using var periods = Open(new KeyBuilder().BeginPeriods(Generation, scope, ListKeys.PeriodBits[level]), from, to);
            while (periods.MoveNext())
                count += BinaryPrimitives.ReadInt64LittleEndian(periods.Value);
            from = to;
        }

        return count + CountRows(scope, ListTerm.All, from, time, long.MaxValue);
    }

    private long CountRows(ListScope scope, ListTerm term, long from, long to, long max)
    {
        using var rows = Open(new KeyBuilder().BeginTerm(Generation, scope, term), from, to);
        var count = 0L;
        while (count < max && rows.MoveNext())
            count++;
        return count;
    }

    private Cursor Open(KeyBuilder prefix, long from, long to)
    {
        var start = new KeyBuilder().Add(prefix.Span).AddTime(from).Span;
        return snapshot.Database.CreateCursor(CursorRange.FromRange(start, prefix.AddTime(Math.Max(from, to)).Span), snapshot.Native);
    }
}
