namespace Crdt.States;

/// <summary>Encodes all that a replica knows as pages, for a replica that needs deleted blocks.</summary>
public static class StateSource
{
    /// <summary>The usual size of a page.</summary>
    public const int PageBytes = 256 << 10;

    /// <summary>The maximum size of a page, which has room for the largest block.</summary>
    public const int MaxPageBytes = 8 << 20;

    /// <summary>Returns the pages, one at a time. The store must not change meanwhile.</summary>
    /// <exception cref="InvalidOperationException">The replica is merging a state.</exception>
    public static IEnumerable<byte[]> ReadPages(ICrdtTransaction snapshot, int pageBytes = PageBytes)
    {
        if (StateMerge.IsRunning(snapshot))
            throw new InvalidOperationException("a state that is merged in part cannot be sent");
        var digest = new PageDigest();
        foreach (var page in ReadBody(snapshot, pageBytes))
        {
            digest.Add(page);
            yield return page;
        }

        yield return digest.ToTrailer();
    }

    private static IEnumerable<byte[]> ReadBody(ICrdtTransaction snapshot, int pageBytes)
    {
        var frontier = Frontier.Read(snapshot);
        yield return frontier.ToPage();
        foreach (var (node, _) in frontier.Tips)
        {
            yield return snapshot.TryGet(CrdtKeys.Block(node.Id), out var block)
                ? [(byte)PageKind.Block, .. block]
                : throw new CrdtFormatException($"the head {node.Id} is not in the store");
        }

        foreach (var (entries, _) in StateEntry.Split(StateEntry.ReadAfter(snapshot, EntryPlace.Start), pageBytes))
            yield return StateEntry.ToPage(entries);
        yield return [(byte)PageKind.EndOfEntries];
        foreach (var page in SeenPageCodec.ReadPages(snapshot, frontier, pageBytes))
            yield return page;
    }
}
