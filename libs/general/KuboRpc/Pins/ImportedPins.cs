using Ipld;

namespace KuboRpc;

/// <summary>
/// The recursive pins that imports have made a moment ago. The response to an import proves a pin as well as a <c>pin/ls</c> does, so the
/// caller who takes the pin over right away need not ask again. Thread-safe.
/// </summary>
/// <remarks>
/// A pin is noted before its import is sent, and confirmed afterwards. An unpin that ends in between removes the note, because the order in
/// which the IPFS daemon has handled the two is unknown.
/// </remarks>
internal sealed class ImportedPins(TimeProvider timeProvider)
{
    /// <summary>
    /// Time from the start of an import for which its response is trusted. It is short, because other programs can remove a pin unnoticed.
    /// </summary>
    internal static readonly TimeSpan Ttl = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly Dictionary<Cid, Note> _byCid = [];
    private readonly Queue<Note> _byAge = new();

    /// <summary>Notes a pin whose import is about to be sent.</summary>
    public Note Expect(Cid cid, ulong size)
    {
        lock (_lock)
        {
            RemoveExpired();
            var note = new Note(cid, size, timeProvider.GetTimestamp());
            _byCid[cid] = note;
            _byAge.Enqueue(note);
            return note;
        }
    }

    /// <summary>Forgets a pin that may have been removed.</summary>
    public void Forget(Cid cid)
    {
        lock (_lock)
            _byCid.Remove(cid);
    }

    /// <summary>Returns the size of a confirmed pin and forgets it, or returns null.</summary>
    public ulong? Take(Cid cid)
    {
        lock (_lock)
        {
            RemoveExpired();
            return _byCid.Remove(cid, out var note) && note.IsConfirmed ? note.Size : null;
        }
    }

    private void RemoveExpired()
    {
        while (_byAge.TryPeek(out var oldest) && timeProvider.GetElapsedTime(oldest.Since) >= Ttl)
        {
            _byAge.Dequeue();
            if (_byCid.GetValueOrDefault(oldest.Cid) == oldest)
                _byCid.Remove(oldest.Cid);
        }
    }

    /// <summary>The pin of one import.</summary>
    internal sealed class Note(Cid cid, ulong size, long since)
    {
        private volatile bool _isConfirmed;

        public Cid Cid => cid;

        public ulong Size => size;

        public long Since => since;

        public bool IsConfirmed => _isConfirmed;

        /// <summary>Records that the IPFS daemon has reported the pin.</summary>
        public void Confirm() => _isConfirmed = true;
    }
}
