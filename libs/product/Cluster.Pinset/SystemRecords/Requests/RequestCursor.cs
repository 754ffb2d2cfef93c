using Cluster.Model.PinningService;
using Cluster.Storage;

namespace Cluster.Pinset.SystemRecords;

/// <summary>Walks requests, the newest first. One thread.</summary>
public sealed class RequestCursor : IDisposable
{
    private readonly Cursor _cursor;
    private readonly int _prefix;

    internal RequestCursor(Cursor cursor, int prefix)
    {
        _cursor = cursor;
        _prefix = prefix;
    }

    /// <summary>Id of the present request.</summary>
    public PinningRequestId Id => PinningRequestId.FromBytes(_cursor.Key[_prefix..]);

    /// <summary>Record of the pin that stands for it; empty in a listing by content. Valid until the next move.</summary>
    public ReadOnlySpan<byte> Record => _cursor.Value;

    /// <summary>Goes on; false at the end.</summary>
    public bool MoveNext() => _cursor.MovePrevious();

    /// <inheritdoc/>
    public void Dispose() => _cursor.Dispose();
}
