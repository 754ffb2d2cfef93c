using Cluster.Model;
using Cluster.Pinset;
using Cluster.Pinset.SystemRecords;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.PinningService;

/// <summary>Finds the entries that match a filter, by the cheapest index. Not thread-safe; the snapshot must outlive the entries.</summary>
/// <param name="snapshot">The pinset, with its list index built.</param>
/// <param name="owner">The user whose requests are listed; empty for all entries.</param>
/// <param name="filter">The filter.</param>
/// <param name="cancellationToken">Cancels a long walk.</param>
internal sealed class PinningEntryReader(StateSnapshot snapshot, string owner, PinningFilter filter, CancellationToken cancellationToken)
{
    // Of several terms the rarest is walked; beyond these bounds, telling which would cost more than it saves.
    private const int MaxSampledTerms = 8;
    private const int MaxSampledRows = 2000;

    /// <summary>Returns the entries, the newest first, and their number. Peers are asked only if the filter names states.</summary>
    /// <exception cref="ClusterException">The state of an entry matters and is unknown.</exception>
    public async Task<(IEnumerable<PinningEntry> Entries, long Count)> ReadAsync(UnfinishedContents unfinished)
    {
        var present = filter.Cids.Count > 0 ? ReadNamed() : ReadIndex(isInPinset: true);
        if (!filter.WantsAnyState && present.Count > 0)
        {
            var pins = present.Entries.Select(entry => ContentStates.FindPin(entry, snapshot)).OfType<Pin>();
            present = SelectByState(present, await unfinished.ReadAsync(snapshot, pins, present.Count, cancellationToken));
        }

        if (filter.Cids.Count > 0 || !filter.Wants(V1.PinningState.Failed))
            return present;
        var absent = ReadIndex(isInPinset: false);
        return (Merge(present.Entries, absent.Entries), present.Count + absent.Count);
    }

    private static (IEnumerable<PinningEntry>, long) Sort(IEnumerable<PinningEntry> entries)
    {
        var sorted = entries.OrderByDescending(static entry => entry.Microseconds).ToArray();
        return (sorted, sorted.Length);
    }

    private static IEnumerable<PinningEntry> Merge(IEnumerable<PinningEntry> first, IEnumerable<PinningEntry> second)
    {
        using var other = second.GetEnumerator();
        var hasOther = other.MoveNext();
        foreach (var entry in first)
        {
            for (; hasOther && other.Current.Microseconds > entry.Microseconds; hasOther = other.MoveNext())
                yield return other.Current;
            yield return entry;
        }

        for (; hasOther; hasOther = other.MoveNext())
            yield return other.Current;
    }

    private (IEnumerable<PinningEntry> Entries, long Count) ReadNamed()
    {
        var contents = filter.Cids.Distinct().ToArray();
        var failed = contents.SelectMany(cid => Read(new ListScope(owner, IsInPinset: false), ListTerm.FromFailedContent(cid)));
        return Sort(contents.SelectMany(ReadHolding).Concat(failed).Where(Matches));
    }

    /// <summary>Keeps the entries that have a wanted state. If all peers report, all but the unfinished are pinned.</summary>
    private (IEnumerable<PinningEntry> Entries, long Count) SelectByState(
        (IEnumerable<PinningEntry> Entries, long Count) all, ContentStates states)
    {
        var wanted = all.Entries.Where(HasWantedState);
        if (filter.Cids.Count > 0 || !states.IsComplete || all.Count <= states.Unfinished.Count)
            return (wanted, wanted.LongCount());
        var unfinished = states.Unfinished.Where(cid => snapshot.Find(cid) is { Type: PinType.Data })
            .SelectMany(ReadHolding).Where(Matches);
        if (filter.Wants(V1.PinningState.Pinned))
            return (wanted, all.Count - unfinished.LongCount(entry => !HasWantedState(entry)));
        return states.Unfinished.Count <= MaxSampledRows
            ? Sort(unfinished.Where(HasWantedState))
            : (wanted, unfinished.LongCount(HasWantedState));

        bool HasWantedState(PinningEntry entry) => states.Of(entry, snapshot).Passes(filter, entry.Cid);
    }

    private (IEnumerable<PinningEntry> Entries, long Count) ReadIndex(bool isInPinset)
    {
        var scope = new ListScope(owner, isInPinset);
        var terms = filter.Meta.Take(MaxSampledTerms).Select(static pair => ListTerm.FromMeta(pair.Key, pair.Value)).ToList();
        if (filter is { Name.Length: > 0, Match: V1.NameMatch.Exact })
            terms.Add(ListTerm.FromName(filter.Name));
        var term = terms.Count > 1
            ? terms.MinBy(each => snapshot.Lists.Count(scope, each, filter.From, filter.To, MaxSampledRows))
            : terms.FirstOrDefault(ListTerm.All);
        var entries = Read(scope, term).Where(Matches);
        var isExact = terms.Count <= 1 && (filter.Name.Length == 0 || filter.Match == V1.NameMatch.Exact);
        return (entries, isExact ? snapshot.Lists.Count(scope, term, filter.From, filter.To) : entries.LongCount());
    }

    private IEnumerable<PinningEntry> Read(ListScope scope, ListTerm term) => snapshot.Lists.Read(scope, term, filter.From, filter.To);

    private IEnumerable<PinningEntry> ReadHolding(Cid content)
    {
        if (owner.Length > 0)
        {
            foreach (var request in snapshot.Owned.ListRequests(owner, content).Where(static request => request.Failure.Length == 0))
                yield return new PinningEntry(request);
        }
        else if (snapshot.Requests.GetTally(content.Bytes) is var requests && requests.Count > requests.Hidden)
        {
            foreach (var request in snapshot.Requests.ListVisible(content))
                yield return new PinningEntry(request);
        }
        else if (snapshot.Find(content) is { Type: PinType.Data } pin && requests.ListsPin(pin))
        {
            yield return new PinningEntry(pin);
        }
    }

    private bool Matches(PinningEntry entry)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return entry.Microseconds >= filter.From && entry.Microseconds < filter.To && filter.Matches(entry);
    }
}
