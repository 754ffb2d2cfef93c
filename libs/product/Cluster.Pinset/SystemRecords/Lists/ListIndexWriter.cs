using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset.Claims;
using Cluster.Pinset.Keys;
using Cluster.Storage;
using Ipld;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Writes the rows of <see cref="ListKeys"/> into one batch, for pins and requests before a position. Not thread-safe.</summary>
internal sealed class ListIndexWriter(PinStore store, WriteBatch batch, byte[] end)
{
    private readonly byte _generation = store.Totals.Generation;
    private readonly KeyBuilder _key = new();
    private readonly KeyBuilder _row = new();
    private readonly Dictionary<Cid, (bool WasData, Pin? After)> _pins = [];
    private readonly Dictionary<(ListScope Scope, byte Bits, long Period), long> _counts = [];

    public void OnPinChanged(Cid content, bool wasData, Pin? pin) =>
        _pins[content] = (_pins.TryGetValue(content, out var earlier) ? earlier.WasData : wasData, pin);

    /// <summary>Writes the difference that a transaction makes.</summary>
    /// <param name="requests">The changed requests.</param>
    /// <param name="tallies">The new tallies of their contents.</param>
    public void Apply(Dictionary<PinningRequestId, RequestChange> requests, Dictionary<Cid, RequestTally> tallies)
    {
        using var stored = store.CreateSnapshot();
        var totals = store.Requests.Totals;
        var isData = new Dictionary<Cid, (bool Before, bool After)>();
        foreach (var content in _pins.Keys.Union(tallies.Keys))
        {
            // Most pins are new. Such a content has no stored pin that is listed, and no stored request unless some lack their pin.
            var isWritten = _pins.TryGetValue(content, out var written);
            var isNew = isWritten && !written.WasData;
            var before = isNew ? null : stored.Find(content);
            var after = isWritten ? written.After : before;
            var tally = (isNew ? totals.Unpinned : totals.Requests) > 0 ? stored.Requests.GetTally(content.Bytes) : RequestTally.Empty;
            Change(before, tally, -1);
            Change(after, tallies.GetValueOrDefault(content, tally), 1);
            var (was, @is) = isData[content] = (before?.Type == PinType.Data, after?.Type == PinType.Data);
            if (tally.Count == 0 || was == @is)
                continue;
            using var ids = stored.Requests.ListFor(content);
            while (ids.MoveNext())
            {
                if (!requests.ContainsKey(ids.Id) && stored.Requests.FindRequest(ids.Id) is { } request)
                {
                    Change(request, was, -1);
                    Change(request, @is, 1);
                }
            }
        }

        foreach (var (before, after) in requests.Values)
        {
            if (before is not null)
                Change(before, isData[before.HeldCid].Before, -1);
            if (after is not null)
                Change(after, isData[after.HeldCid].After, 1);
        }

        WriteCounts();
    }

    /// <summary>Adds (1) or removes (-1) a pin, unless requests stand for it.</summary>
    public void Change(Pin? pin, RequestTally requests, int change)
    {
        if (pin is { Type: PinType.Data } && requests.ListsPin(pin))
            Change(new PinningEntry(pin), _row.Begin(_generation, StateKeys.Pins).Add(pin.Cid.Bytes).Span[1..], true, change);
    }

    /// <summary>Adds (1) or removes (-1) a request.</summary>
    public void Change(PinningRequest request, bool isInPinset, int change) =>
        Change(new PinningEntry(request), _row.Begin(_generation, RequestKeys.Requests).AddId(request.Id).Span[1..], isInPinset, change);

    public void WriteCounts()
    {
        Span<byte> number = stackalloc byte[sizeof(long)];
        foreach (var ((scope, bits, period), change) in _counts)
        {
            var key = _key.BeginPeriods(_generation, scope, bits).AddTime(period).Span;
            using var row = store.Database.Get(key);
            var count = change + (row.Found ? BinaryPrimitives.ReadInt64LittleEndian(row.Span) : 0);
            BinaryPrimitives.WriteInt64LittleEndian(number, count);
            if (count > 0)
                batch.Put(key, number);
            else
                batch.Delete(key);
        }
    }

    private static IEnumerable<ListTerm> GetTerms(PinningEntry entry)
    {
        yield return ListTerm.All;
        if (entry.Name.Length > 0)
            yield return ListTerm.FromName(entry.Name);
        foreach (var (key, value) in entry.Meta)
            yield return ListTerm.FromMeta(key, value);
        if (entry.Request is { Failure.Length: > 0 })
            yield return ListTerm.FromFailedContent(entry.Cid);
    }

    private void Change(PinningEntry entry, ReadOnlySpan<byte> row, bool isInPinset, int change)
    {
        if (row.SequenceCompareTo(end) >= 0 || entry.Request is { IsHidden: true })
            return;
        var all = new ListScope(string.Empty, isInPinset);
        ListScope[] scopes = entry.Request?.Owner is { Length: > 0 } owner ? [all, all with { Owner = owner }] : [all];
        foreach (var term in GetTerms(entry))
        {
            foreach (var scope in scopes)
            {
                var key = _key.BeginTerm(_generation, scope, term).AddTime(entry.Microseconds).Add(row).Span;
                if (change > 0)
                    batch.Put(key, default);
                else
                    batch.Delete(key);
            }
        }

        foreach (var scope in scopes)
        {
            foreach (var bits in ListKeys.PeriodBits)
            {
                var period = (scope, bits, ListKeys.GetPeriod(entry.Microseconds, bits));
                CollectionsMarshal.GetValueRefOrAddDefault(_counts, period, out _) += change;
            }
        }
    }
}
