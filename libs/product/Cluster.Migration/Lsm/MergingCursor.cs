namespace Cluster.Migration.Lsm;

/// <summary>Merges the versions of all sources: returns the newest version of each key unless that is a deletion.</summary>
internal sealed class MergingCursor : IDatastoreCursor
{
    private static readonly Comparer<EntryCursor> order = Comparer<EntryCursor>.Create(
        static (a, b) => a.Key.SequenceCompareTo(b.Key) is var keys and not 0 ? keys : b.Trailer.CompareTo(a.Trailer));

    private readonly PriorityQueue<EntryCursor, EntryCursor> _sources = new(order);
    private readonly byte[] _prefix;
    private readonly List<RangeDeletion> _deletions;
    private readonly List<RangeDeletion> _active = [];
    private int _nextDeletion;
    private byte[] _key = [];
    private byte[] _value = [];
    private ulong _trailer;
    private UnreadableDataException? _error;

    /// <param name="sources">Sources, each at or after the prefix. They are disposed of with this cursor.</param>
    /// <param name="deletions">Deletions of ranges, ordered by their start.</param>
    /// <param name="prefix">Keys with another prefix are not returned.</param>
    public MergingCursor(IReadOnlyList<EntryCursor> sources, List<RangeDeletion> deletions, byte[] prefix)
    {
        _prefix = prefix;
        _deletions = deletions;
        var started = 0;
        try
        {
            for (; started < sources.Count; started++)
                Enqueue(sources[started]);
        }
        catch
        {
            foreach (var source in sources.Skip(started))
                source.Dispose();
            Dispose();
            throw;
        }
    }

    public ReadOnlySpan<byte> Key => _key;

    /// <summary>The value; an error only if it is asked for, because a database can have values that nothing needs any more.</summary>
    public ReadOnlySpan<byte> Value => _error is null ? _value : throw new UnreadableDataException(_error.Message, _error);

    /// <summary>Sequence number of the current entry.</summary>
    public ulong Version => _trailer >> 8;

    public bool MoveNext()
    {
        while (_sources.TryPeek(out var newest, out _) && newest.Key.StartsWith(_prefix))
        {
            _key = newest.Key.ToArray();
            _trailer = newest.Trailer;
            _error = null;
            var exists = Exists(_trailer);
            if (exists)
                ReadValue(newest);
            while (_sources.TryPeek(out var older, out _) && older.Key.SequenceEqual(_key))
            {
                // Badger writes a version again when it moves the value.
                if (exists && _error is not null && older.Trailer == _trailer)
                    ReadValue(older);
                Enqueue(_sources.Dequeue());
            }

            if (exists)
                return true;
        }

        return false;
    }

    public void Dispose()
    {
        while (_sources.TryDequeue(out var source, out _))
            source.Dispose();
    }

    private void ReadValue(EntryCursor source)
    {
        try
        {
            _value = source.Value.ToArray();
            _error = null;
        }
        catch (UnreadableDataException e)
        {
            _error = e;
        }
    }

    private void Enqueue(EntryCursor source)
    {
        var moved = false;
        try
        {
            moved = source.MoveNext();
        }
        finally
        {
            if (moved)
                _sources.Enqueue(source, source);
            else
                source.Dispose();
        }
    }

    private bool Exists(ulong trailer)
    {
        for (; _nextDeletion < _deletions.Count && _deletions[_nextDeletion].Start.AsSpan().SequenceCompareTo(_key) <= 0; _nextDeletion++)
            _active.Add(_deletions[_nextDeletion]);
        _active.RemoveAll(deletion => deletion.End.AsSpan().SequenceCompareTo(_key) <= 0);
        return (KeyKind)(byte)trailer switch
        {
            KeyKind.Set or KeyKind.SetWithDelete => !_active.Exists(deletion => deletion.Sequence > trailer >> 8),
            KeyKind.Delete or KeyKind.SingleDelete or KeyKind.DeleteSized => false,
            var kind => throw new UnreadableDataException($"the database has an entry of the unknown kind {(byte)kind}"),
        };
    }
}
