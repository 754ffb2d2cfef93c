namespace Cluster.Migration.Lsm;

/// <summary>
/// Enumerates all versions of all keys of one source: ascending by key, the newest version of a key first. Begins before the first entry.
/// </summary>
internal abstract class EntryCursor : IDisposable
{
    public abstract ReadOnlySpan<byte> Key { get; }

    /// <summary>Sequence number (upper 56 bits) and <see cref="KeyKind"/>.</summary>
    public abstract ulong Trailer { get; }

    /// <exception cref="UnreadableDataException">The value is in another file or part of the file.</exception>
    public abstract ReadOnlySpan<byte> Value { get; }

    public abstract bool MoveNext();

    public virtual void Dispose()
    {
    }
}
