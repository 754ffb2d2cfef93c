using Cluster.Pinset.Keys;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>A cursor over the system records of all kinds. Not thread-safe; its snapshot must not be disposed before it.</summary>
public sealed class SystemRecordCursor : IDisposable
{
    private readonly StateSnapshot _snapshot;
    private Cursor? _rows;
    private int _kind;

    internal SystemRecordCursor(StateSnapshot snapshot) => _snapshot = snapshot;

    /// <summary>The present record, encoded as a pin; valid until the next move.</summary>
    public ReadOnlySpan<byte> Record => _rows!.Value;

    /// <summary>Moves to the next record; returns false at the end.</summary>
    public bool MoveNext()
    {
        for (; _kind < SystemRecordKinds.All.Length; _kind++)
        {
            _rows ??= _snapshot.Database.CreateCursor(
                CursorRange.Prefix(new KeyBuilder().Begin(_snapshot.Totals.Generation, SystemRecordKinds.All[_kind].Rows).Span),
                _snapshot.Native, fillCache: false);
            if (_rows.MoveNext())
                return true;
            _rows.Dispose();
            _rows = null;
        }

        return false;
    }

    /// <inheritdoc/>
    public void Dispose() => _rows?.Dispose();
}
