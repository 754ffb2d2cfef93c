namespace Cluster.Migration;

/// <summary>Read-only access to a key-value database that v1.1.6 has written. Changes no file. Not thread-safe.</summary>
public interface IDatastoreReader : IDisposable
{
    /// <summary>Enumerates the entries whose keys have a prefix, in the order of the keys' bytes. Several cursors can be open at a time.</summary>
    /// <exception cref="UnreadableDataException">The data is damaged or not understood; also thrown by the cursor.</exception>
    IDatastoreCursor Scan(ReadOnlySpan<byte> prefix);
}

/// <summary>A position in a database; begins before the first entry. <see cref="Key"/> and <see cref="Value"/> are valid until the next move.</summary>
public interface IDatastoreCursor : IDisposable
{
    /// <summary>The key of the current entry.</summary>
    ReadOnlySpan<byte> Key { get; }

    /// <summary>The value of the current entry.</summary>
    ReadOnlySpan<byte> Value { get; }

    /// <summary>Moves to the next entry; returns false at the end.</summary>
    bool MoveNext();
}
