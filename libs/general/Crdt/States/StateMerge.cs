using System.Text;

namespace Crdt.States;

/// <summary>
/// Merges another replica's state, with the result of merging all its nodes. The pages are staged first, which changes nothing. They are
/// then merged in place, in many transactions, whose changes are reported like those of nodes. After a crash the merge continues.
/// </summary>
public static class StateMerge
{
    /// <summary>The prefix of the staged keys.</summary>
    public static ReadOnlySpan<byte> Prefix => CrdtKeys.Staged;

    public static bool IsRunning(ICrdtTransaction store) => store.TryGet(CrdtKeys.Merge, out _);

    public static bool HasStagedPages(ICrdtTransaction store) => store.TryGet(CrdtKeys.Page(0), out _);

    /// <summary>Stores a page that <see cref="StateVerifier"/> has accepted. Page 0 begins a new state.</summary>
    /// <exception cref="InvalidOperationException">A merge is running, or the page before is gone.</exception>
    /// <exception cref="CrdtFormatException">The page is a malformed part of the seen set.</exception>
    public static void Stage(ICrdtTransaction transaction, int number, byte[] page)
    {
        ThrowUnlessStaged(transaction, number);
        if (number == 0)
            Discard(transaction);
        transaction.Put(CrdtKeys.Page(number), page);
        if ((PageKind)page[0] == PageKind.Seen)
            SeenPageCodec.Apply(transaction, Prefix, page);
    }

    /// <summary>Deletes the pages of a state whose merge has not begun.</summary>
    public static void Discard(ICrdtTransaction transaction)
    {
        if (HasStagedPages(transaction) && !IsRunning(transaction))
            transaction.DeletePrefix(Prefix);
    }

    internal static Frontier ReadFrontier(ICrdtTransaction store, int pages)
    {
        ThrowUnlessStaged(store, pages);
        return Frontier.Parse(ReadPage(store, 0));
    }

    internal static void Begin(ICrdtTransaction transaction, int pages)
    {
        (BlockHistory.Read(transaction) with { IsComplete = false }).Write(transaction);
        new MergeProgress(1, pages, EntryPlace.Start).Write(transaction);
    }

    /// <returns>Whether more remains.</returns>
    internal static bool Continue(ICrdtTransaction transaction, CrdtOutput output, int maxBytes)
    {
        if (MergeProgress.Find(transaction) is not { } progress)
            return false;
        var page = ReadPage(transaction, progress.Page);
        var (place, hasMore) = (progress.Place, false);
        switch ((PageKind)page[0])
        {
            case PageKind.Block:
                var (id, height) = (BlockId.FromBlock(page.AsSpan(1)), NodeHeader.Parse(page.AsSpan(1)).Height);
                if (!transaction.TryGet(CrdtKeys.BlockByHeight(height, id), out _))
                    BlockHistory.Add(transaction, id, height, page.AsSpan(1));
                break;
            case PageKind.Entries or PageKind.EndOfEntries:
                (place, hasMore) = MergeEntries(transaction, page, place, output, maxBytes);
                break;
            case PageKind.Seen:
                SeenPageCodec.Apply(transaction, [], page);
                break;
        }

        progress = new(hasMore ? progress.Page : progress.Page + 1, progress.Pages, place);
        if (progress.Page < progress.Pages)
        {
            progress.Write(transaction);
            return true;
        }

        transaction.Delete(CrdtKeys.Merge);
        Discard(transaction);
        return false;
    }

    /// <summary>Merges the entries up to the end of a page, or fewer if the local replica has many between them.</summary>
    private static (EntryPlace Place, bool HasMore) MergeEntries(
        ICrdtTransaction transaction, byte[] page, EntryPlace after, CrdtOutput output, int maxBytes)
    {
        var incoming = StateEntry.ParsePage(page);
        var last = incoming.Count > 0 ? incoming[^1].Place : EntryPlace.End;
        if (last.CompareTo(after) <= 0)
            return (after, false);
        var inRange = StateEntry.ReadAfter(transaction, after).TakeWhile(entry => entry.Place.CompareTo(last) <= 0);
        var (local, hasMore) = StateEntry.Split(inRange, 2 * maxBytes).First();
        var end = hasMore ? local[^1].Place : last;
        incoming.RemoveAll(entry => entry.Place.CompareTo(after) <= 0 || entry.Place.CompareTo(end) > 0);
        new EntryMerger(transaction, output).Merge(local, incoming);

        // The step before has passed its last key only up to the node of the last entry.
        if (after.Row.Length > 0)
            output.Outranked.Add(Encoding.UTF8.GetString(after.Row.AsSpan(1)));
        return (end, hasMore);
    }

    private static byte[] ReadPage(ICrdtTransaction store, int number) =>
        store.TryGet(CrdtKeys.Page(number), out var page) ? page : throw new CrdtFormatException($"page {number} of a state is missing");

    private static void ThrowUnlessStaged(ICrdtTransaction store, int pages)
    {
        if (IsRunning(store))
            throw new InvalidOperationException("another state is being merged");
        if (pages > 0 && !store.TryGet(CrdtKeys.Page(pages - 1), out _))
            throw new InvalidOperationException("the replica was replaced while a state arrived");
    }
}
