namespace Crdt.States;

/// <summary>Checks that a received state is whole and in order, because an absent entry means a removed one. Not thread-safe.</summary>
public sealed class StateVerifier
{
    private readonly PageDigest _digest = new();
    private HashSet<(NodeRef, ulong)> _tipsWithoutBlock = [];
    private EntryPlace _place = EntryPlace.Start;
    private PageKind _kind;

    /// <summary>The number of accepted pages.</summary>
    public int Pages => _digest.Count;

    /// <summary>Checks the next page.</summary>
    /// <returns>True for a page to stage, false for the trailer of a valid state.</returns>
    /// <exception cref="CrdtFormatException">The state is invalid.</exception>
    public bool Accept(ReadOnlySpan<byte> page)
    {
        var kind = page.IsEmpty ? 0 : (PageKind)page[0];
        Require(kind == _kind + 1 || (kind == _kind && kind is PageKind.Block or PageKind.Entries or PageKind.Seen), "a misplaced page");
        switch (_kind = kind)
        {
            case PageKind.Frontier:
                _tipsWithoutBlock = [.. Frontier.Parse(page).Tips];
                Require(_tipsWithoutBlock.Count > 0, "no heads");
                break;
            case PageKind.Block:
                var header = NodeHeader.Parse(page[1..]);
                Require(_tipsWithoutBlock.Remove((new(BlockId.FromBlock(page[1..]), header.Stamp), header.Height)), "a block of no head");
                break;
            case PageKind.Entries:
                foreach (var entry in StateEntry.ParsePage(page))
                {
                    Require(entry.Place.CompareTo(_place) > 0, "entries out of order");
                    _place = entry.Place;
                }

                break;
            case PageKind.EndOfEntries:
                Require(page.Length == 1, "entries after their end");
                break;
            case PageKind.Trailer:
                Require(_tipsWithoutBlock.Count == 0, "a head without its block");
                Require(page.SequenceEqual(_digest.ToTrailer()), "a wrong count or hash");
                return false;
        }

        _digest.Add(page);
        return true;
    }

    private static void Require(bool holds, string error)
    {
        if (!holds)
            throw new CrdtFormatException($"the state has {error}");
    }
}
