using Cluster.Model;
using Cluster.Pinset.Keys;
using Cluster.Pinset.Records;
using Cluster.Pinset.SystemRecords;
using Cluster.Storage;
using Ipld;
using Libp2p;

namespace Cluster.Pinset;

/// <summary>Which pins of a listing are wanted; several conditions must all hold.</summary>
public sealed record PinFilter
{
    /// <summary>All pins.</summary>
    public static PinFilter All { get; } = new();

    /// <summary>Types wanted.</summary>
    public PinType Types { get; init; } = PinType.All | PinType.Bad;

    /// <summary>Only pins that this peer must hold.</summary>
    public PeerId PinnedBy { get; init; }

    /// <summary>Returns only pins whose CID is greater than this one by its bytes.</summary>
    public Cid After { get; init; }

    /// <summary>Omits the pins that this peer must hold, unless they changed after <see cref="KnownSequence"/>.</summary>
    public PeerId KnownBy { get; init; }

    /// <summary>See <see cref="KnownBy"/>.</summary>
    public ulong KnownSequence { get; init; }

    /// <summary>Only pins of exactly this name.</summary>
    public string? Name { get; init; }

    /// <summary>Whether the pieces of unfinished uploads are left out, as in every list for users.</summary>
    public bool OmitsPieces { get; init; }
}

/// <summary>The state at one moment, for lists and lookups that must agree with each other. For several threads; dispose it soon.</summary>
public sealed partial class StateSnapshot : IDisposable
{
    private readonly PinStore _store;

    internal StateSnapshot(PinStore store)
    {
        _store = store;
        Folders = store.Folders.Current;
        Native = store.Database.CreateSnapshot();
        try
        {
            using var totals = store.Database.Get(StateKeys.Totals, Native);
            Totals = StateMetadata.Read(totals.Span);
        }
        catch
        {
            Native.Dispose();
            throw;
        }
    }

    /// <summary>The records of the folders. They may lag behind the pins by the commit that was just being written.</summary>
    public FolderCatalog Folders { get; }

    /// <inheritdoc cref="PinStore.CreateSnapshotBetweenCommits"/>
    public StateSnapshot RetakeBetweenCommits() => _store.CreateSnapshotBetweenCommits();

    /// <summary>Number of pins, of the last change, and so on, at that moment.</summary>
    public StateMetadata Totals { get; }

    /// <summary>The requests of the Pinning Service API.</summary>
    public RequestReader Requests => new(this);

    /// <summary>The pins of users with the role <c>pin</c>.</summary>
    public OwnedPinReader Owned => new(this);

    /// <summary>The lists of the Pinning Service API.</summary>
    public ListIndexReader Lists => new(this);

    internal Snapshot Native { get; }

    internal Database Database => _store.Database;

    /// <summary>The pin of a CID, or null.</summary>
    public Pin? Find(Cid cid) => FindChanged(cid, 0);

    /// <summary>Returns the pin of a CID if its last change has at least this number; else null.</summary>
    public Pin? FindChanged(Cid cid, ulong minSequence)
    {
        using var value = Database.Get(PinStore.PinKey(Totals.Generation, cid.Bytes, stackalloc byte[PinStore.KeyLength(cid)]), Native);
        return value.Found && PinStore.SequenceOf(value.Span) >= minSequence ? PinRecord.Read(value.Span[8..]) : null;
    }

    /// <summary>Walks the pins that pass a filter, ordered by the bytes of their CIDs. An index is used where one helps.</summary>
    public PinCursor List(PinFilter? filter = null) => new(this, filter ?? PinFilter.All);

    /// <summary>Returns the number of pins without the pieces of unfinished uploads.</summary>
    public long CountListedPins() => (long)Totals.Count - Requests.ListPieces().Count(piece => Find(piece.Cid) is not null);

    /// <summary>The unfinished uploads.</summary>
    public UploadReader Uploads => field ??= new(this);

    /// <summary>Walks the records that are no pins. With <see cref="List"/> they are the whole replicated state.</summary>
    public SystemRecordCursor ListSystemRecords() => new(this);

    /// <summary>CIDs of pins that expire before an instant (Unix seconds), the earliest first, after an <see cref="IndexCursor.Position"/> if one is given.</summary>
    public IndexCursor ExpiringBefore(long unixSeconds, ReadOnlySpan<byte> after = default)
    {
        var start = new KeyBuilder().Begin(Totals.Generation, StateKeys.ByExpiry).Span.ToArray();
        var end = new KeyBuilder().Begin(Totals.Generation, StateKeys.ByExpiry).AddTime(unixSeconds).Span;
        return new IndexCursor(Database.CreateCursor(CursorRange.FromRange(GetStart(start, after), end), Native), start.Length + 8, descending: false);
    }

    /// <summary>CIDs of pins that name a peer among their allocations, after an <see cref="IndexCursor.Position"/> if one is given.</summary>
    public IndexCursor AllocatedTo(in PeerId peer, ReadOnlySpan<byte> after = default)
    {
        var prefix = new KeyBuilder().Begin(Totals.Generation, StateKeys.ByAllocation).AddPeer(peer.Bytes).Span;
        var range = CursorRange.FromRange(GetStart(prefix, after), KeyRange.EndOfPrefix(prefix));
        return new IndexCursor(Database.CreateCursor(range, Native), prefix.Length, descending: false);
    }

    /// <summary>CIDs of pins with leaving peers, after an <see cref="IndexCursor.Position"/> if one is given.</summary>
    public IndexCursor Moving(ReadOnlySpan<byte> after = default)
    {
        var prefix = new KeyBuilder().Begin(Totals.Generation, StateKeys.Moving).Span;
        var range = CursorRange.FromRange(GetStart(prefix, after), KeyRange.EndOfPrefix(prefix));
        return new IndexCursor(Database.CreateCursor(range, Native), prefix.Length, descending: false);
    }

    /// <summary>The peers that any pin names among its allocations, in the order of the index. Costs a lookup a peer.</summary>
    public IReadOnlyList<PeerId> GetAllocatedPeers()
    {
        var holders = new List<PeerId>();
        var start = new KeyBuilder().Begin(Totals.Generation, StateKeys.ByAllocation).Span.ToArray();
        var end = new KeyBuilder().Begin(Totals.Generation, StateKeys.ByAllocation + 1).Span.ToArray();
        using var cursor = Database.CreateCursor(CursorRange.FromRange(start, end), Native);
        while (cursor.Seek(start))
        {
            var peer = PeerId.FromBytes(cursor.Key.Slice(3, cursor.Key[2]));
            holders.Add(peer);

            // Behind all entries of this peer: no CID begins with 0xFF.
            start = new KeyBuilder().Begin(Totals.Generation, StateKeys.ByAllocation).AddPeer(peer.Bytes).Add(0xFF).Span.ToArray();
        }

        return holders;
    }

    /// <summary>Returns the CIDs of pins with this name. Names are indexed by their first 256 bytes: for longer ones, compare the pin's name.</summary>
    public IndexCursor Named(string name)
    {
        var prefix = new KeyBuilder().Begin(Totals.Generation, StateKeys.ByName).AddPinName(System.Text.Encoding.UTF8.GetBytes(name)).Span;
        return new IndexCursor(Database.CreateCursor(CursorRange.Prefix(prefix), Native), prefix.Length, descending: false);
    }

    /// <summary>CIDs of pins of one type other than data.</summary>
    public IndexCursor GetByType(PinType type)
    {
        var prefix = new KeyBuilder().Begin(Totals.Generation, StateKeys.ByType).Add((byte)type.ToStoredIndex()).Span;
        return new IndexCursor(Database.CreateCursor(CursorRange.Prefix(prefix), Native), prefix.Length, descending: false);
    }

    /// <summary>CIDs of pins submitted from an instant (included) to another (excluded), in Unix seconds.</summary>
    public IndexCursor Created(long from, long to, bool newestFirst)
    {
        var start = new KeyBuilder().Begin(Totals.Generation, StateKeys.ByCreation).AddTime(from).Span.ToArray();
        var end = new KeyBuilder().Begin(Totals.Generation, StateKeys.ByCreation).AddTime(to).Span;
        return new IndexCursor(Database.CreateCursor(CursorRange.FromRange(start, end), Native), 10, newestFirst);
    }

    /// <inheritdoc/>
    public void Dispose() => Native.Dispose();

    private static byte[] GetStart(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> after) => after.IsEmpty ? [.. prefix] : [.. prefix[..2], .. after, 0];
}

/// <summary>Walks the CIDs of an index. One thread.</summary>
public sealed class IndexCursor : IDisposable
{
    private readonly Cursor _cursor;
    private readonly int _prefix;
    private readonly bool _descending;

    internal IndexCursor(Cursor cursor, int prefix, bool descending)
    {
        _cursor = cursor;
        _prefix = prefix;
        _descending = descending;
    }

    /// <summary>The present CID in binary; valid until the next move.</summary>
    public ReadOnlySpan<byte> CidBytes => _cursor.Key[_prefix..];

    /// <summary>The present CID.</summary>
    public Cid Cid => Cid.FromBytes(CidBytes);

    /// <summary>The place of the present entry, to continue after it in a later snapshot; valid until the next move.</summary>
    public ReadOnlySpan<byte> Position => _cursor.Key[2..];

    /// <summary>Moves to the next entry; returns false at the end.</summary>
    public bool MoveNext() => _descending ? _cursor.MovePrevious() : _cursor.MoveNext();

    /// <inheritdoc/>
    public void Dispose() => _cursor.Dispose();
}
