using Ipld;

namespace Cluster.Connector.Blocks;

/// <summary>
/// An exact set of CIDs for one walk. What exceeds its memory moves into the database of the table, unless that cannot be written. The set
/// forgets those CIDs if the <see cref="BlockTable.Generation"/> changes. Not thread-safe.
/// </summary>
public sealed class SeenBlocks(BlockTable table) : IDisposable
{
    /// <summary>A set of this size has filled files of its own, which no later write would make the database compact.</summary>
    private const int CompactedCount = 100_000;

    private static long _sets;

    private readonly byte[] _prefix = [.. Prefix, .. BitConverter.GetBytes(Interlocked.Increment(ref _sets))];
    private readonly HashSet<Cid> _recent = [];
    private bool _hasSpilled;

    /// <summary>The number of CIDs that stay in memory.</summary>
    public int MaxInMemory { get; init; } = 8192;

    /// <summary>The number of CIDs that were added.</summary>
    public long Count { get; private set; }

    internal static ReadOnlySpan<byte> Prefix => "s"u8;

    /// <summary>Returns whether a CID was added.</summary>
    public bool Contains(Cid cid) => _recent.Contains(cid) || (_hasSpilled && table.Read(database => database.Contains(GetKey(cid))));

    /// <summary>Returns whether the CID is new.</summary>
    public bool Add(Cid cid)
    {
        if (Contains(cid))
            return false;
        _recent.Add(cid);
        Count++;
        if (_recent.Count % MaxInMemory == 0 && _recent.Chunk(4096).All(TrySpill))
            _recent.Clear();
        return true;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        if (_hasSpilled && table.TryWrite((_, batch) => batch.DeletePrefix(_prefix)) && Count >= CompactedCount)
            table.Compact(database => database.Compact(_prefix));
    }

    private bool TrySpill(Cid[] cids)
    {
        _hasSpilled = true;
        return table.TryWrite((_, batch) => Array.ForEach(cids, cid => batch.Put(GetKey(cid), default)));
    }

    private byte[] GetKey(Cid cid) => [.. _prefix, .. cid.Bytes];
}
