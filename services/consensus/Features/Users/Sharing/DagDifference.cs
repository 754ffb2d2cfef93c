using Ipld;

namespace Cluster.Consensus.Users;

/// <summary>
/// Counts the bytes that a DAG has beyond an earlier one. It descends into both level by level and skips the subtrees that they have in
/// common, so it costs what has changed. The result is an upper bound: a second link to an unchanged file counts as new, unless the first
/// is in a directory that has changed too. For one use. No I/O.
/// </summary>
internal sealed class DagDifference
{
    /// <summary>With the usual size of blocks, the two DAGs may differ by 64 GiB each.</summary>
    private const int MaxBlocks = 1 << 19;

    private readonly Cid _root;
    private readonly Side _later = new();
    private readonly Side _earlier = new();
    private readonly Dictionary<Cid, (int Size, Cid[] Links)> _described = [];
    private bool _hasHiddenLinks;

    public DagDifference(Cid root, Cid ancestor)
    {
        _root = root.ToV1();
        _later.Add(root);
        _earlier.Add(ancestor);
    }

    /// <summary>Whether the DAGs differ in too many blocks, or a new block has links that cannot be read.</summary>
    public bool IsGivenUp => _hasHiddenLinks || _later.Seen.Count + _earlier.Seen.Count > MaxBlocks;

    /// <summary>Returns the blocks of the next level of each DAG that must be described. Both are empty at the end.</summary>
    public (Cid[] Later, Cid[] Earlier) TakeLevel()
    {
        // A raw block of the earlier DAG has no links, and its size does not matter.
        var earlier = Array.FindAll(_earlier.Take(_later), static cid => cid.Codec != Multicodec.Raw);
        return (_later.Take(_earlier), earlier);
    }

    /// <summary>Notes a block of the later DAG. Its links are null if they cannot be read.</summary>
    public void DescribeLater(Cid cid, int size, IEnumerable<Cid>? links)
    {
        _hasHiddenLinks |= links is null;
        Cid[] linked = [.. (links ?? []).Select(static link => link.ToV1())];
        _described[cid] = (size, linked);
        Array.ForEach(linked, _later.Add);
    }

    public void DescribeEarlier(IEnumerable<Cid> links)
    {
        foreach (var link in links)
            _earlier.Add(link);
    }

    /// <summary>Returns the added bytes, and whether all added blocks have been described.</summary>
    public (long Bytes, bool IsComplete) Count()
    {
        // A subtree that has moved upwards was described before the earlier DAG showed it, so the count begins at the root again.
        var bytes = 0L;
        var isComplete = true;
        HashSet<Cid> counted = [];
        for (var open = new Stack<Cid>([_root]); open.TryPop(out var cid);)
        {
            if (_earlier.Seen.Contains(cid) || !counted.Add(cid))
                continue;
            isComplete &= _described.TryGetValue(cid, out var block);
            bytes += block.Size;
            Array.ForEach(block.Links ?? [], open.Push);
        }

        return (bytes, isComplete);
    }

    private sealed class Side
    {
        private readonly List<Cid> _level = [];

        public HashSet<Cid> Seen { get; } = [];

        public void Add(Cid cid)
        {
            if (Seen.Add(cid.ToV1()))
                _level.Add(cid.ToV1());
        }

        public Cid[] Take(Side other)
        {
            Cid[] own = [.. _level.Where(cid => !other.Seen.Contains(cid))];
            _level.Clear();
            return own;
        }
    }
}
