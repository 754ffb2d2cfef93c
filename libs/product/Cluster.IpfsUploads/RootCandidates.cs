using Ipld;

namespace Cluster.IpfsUploads;

/// <summary>
/// The blocks of an upload of which one may be its root: the first one in most CAR files, and one of the last in all other uploads, because directories around a
/// file may follow. Not thread-safe.
/// </summary>
internal sealed class RootCandidates
{
    private const int LastBlocks = 6;

    private readonly Queue<Cid> _last = new();
    private Cid? _first;

    /// <summary>Notes a block.</summary>
    public void Add(Cid cid)
    {
        if (_first is null)
        {
            _first = cid;
            return;
        }

        if (_last.Count == LastBlocks) _last.Dequeue();
        _last.Enqueue(cid);
    }

    /// <summary>The noted blocks that matter, the most likely first.</summary>
    public IReadOnlyList<Cid> ToList() => _first is { } first ? [.. _last.Reverse(), first] : [];
}
