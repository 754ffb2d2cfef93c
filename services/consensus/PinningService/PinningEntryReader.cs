using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Records;
using Ipld;

namespace Cluster.Consensus.PinningService;

/// <summary>
/// Lists requests and pins without a request together, the newest first, from two indexes. The caller decides how far it reads. One thread;
/// the snapshot must live as long.
/// </summary>
internal sealed class PinningEntryReader(StateSnapshot snapshot)
{
    /// <summary>All that was made from one time (included) to another (excluded), in microseconds since 1970.</summary>
    internal IEnumerable<PinningEntry> Read(long from, long to)
    {
        using var requests = ReadRequests(from, to).GetEnumerator();
        using var pins = ReadPins(from, to).GetEnumerator();
        var (hasRequest, hasPin) = (requests.MoveNext(), pins.MoveNext());
        while (hasRequest || hasPin)
        {
            if (hasRequest && (!hasPin || requests.Current.Microseconds >= pins.Current.Microseconds))
            {
                yield return requests.Current;
                hasRequest = requests.MoveNext();
            }
            else
            {
                yield return pins.Current;
                hasPin = pins.MoveNext();
            }
        }
    }

    /// <summary>The entries of some contents, the newest first.</summary>
    internal IEnumerable<PinningEntry> Read(IEnumerable<Cid> contents, long from, long to)
    {
        var entries = new List<PinningEntry>();
        foreach (var content in contents.Distinct())
        {
            using var requests = snapshot.Requests.ListFor(content);
            var any = false;
            while (requests.MoveNext())
            {
                any = true;
                if (PinningRequest.TryFromPin(snapshot.Requests.Find(requests.Id)!, out var request))
                    entries.Add(new PinningEntry(request!));
            }

            if (!any && snapshot.Find(content) is { Type: PinType.Data } pin)
                entries.Add(new PinningEntry(pin));
        }

        return entries.Where(entry => entry.Microseconds >= from && entry.Microseconds < to).OrderByDescending(static entry => entry.Microseconds);
    }

    private IEnumerable<PinningEntry> ReadRequests(long from, long to)
    {
        using var cursor = snapshot.Requests.List(from, to);
        while (cursor.MoveNext())
        {
            if (PinningRequest.TryFromPin(PinRecord.Read(cursor.Record), out var request))
                yield return new PinningEntry(request!);
        }
    }

    private IEnumerable<PinningEntry> ReadPins(long from, long to)
    {
        // The index knows whole seconds: those at both ends are read completely, and the entries of each second sorted.
        var second = new List<(long Microseconds, Cid Cid)>();
        using var cursor = snapshot.Created(ToSeconds(from), to == long.MaxValue ? long.MaxValue : ToSeconds(to) + 1, newestFirst: true);
        while (cursor.MoveNext())
        {
            var cid = cursor.Cid;
            var time = PinningEntry.MicrosecondsOf(cursor.Seconds, cid.Bytes);
            if (second.Count > 0 && ToSeconds(second[0].Microseconds) != cursor.Seconds)
            {
                foreach (var entry in Sort(second))
                    yield return entry;
                second.Clear();
            }

            if (time >= from && time < to)
                second.Add((time, cid));
        }

        foreach (var entry in Sort(second))
            yield return entry;
    }

    private IEnumerable<PinningEntry> Sort(List<(long Microseconds, Cid Cid)> second)
    {
        second.Sort(static (a, b) => b.Microseconds.CompareTo(a.Microseconds));
        foreach (var (_, cid) in second)
        {
            if (snapshot.Requests.CountFor(cid.Bytes) == 0 && snapshot.Find(cid) is { Type: PinType.Data } pin)
                yield return new PinningEntry(pin);
        }
    }

    private static long ToSeconds(long microseconds) => (long)Math.Floor(microseconds / 1_000_000m);
}
