using Ipld;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Finds out whether blocks that a client has made link only each other and blocks that the cluster has, in any order. Kubo would search
/// the network for a missing one when it pins. Not thread-safe.
/// </summary>
internal sealed class DagCompleteness
{
    // About 100 MB. A larger DAG counts as a part, which is kept by an anchor.
    private const int MaxCids = 1 << 20;
    private const int Missing = -1;

    // The bytes of a received block, 0 for one that the cluster has, and Missing for one that is only linked.
    private Dictionary<Cid, int>? _cids = [];
    private int _missing;

    /// <summary>Whether there are too many blocks to tell, or one whose links cannot be read.</summary>
    public bool IsUnknown => _cids is null;

    /// <summary>The bytes of the distinct received blocks, without those that the cluster has too.</summary>
    public long NewBytes { get; private set; }

    /// <summary>Adds a received block.</summary>
    public void Add(IpldBlock block)
    {
        if (_cids is not { Count: < MaxCids } || BlockLinks.Read(block.Cid.Codec, block.Data.Span) is not { } links)
        {
            _cids = null;
            return;
        }

        Set(_cids, block.Cid.ToV1(), block.Data.Length);
        foreach (var link in links)
            Require(link);
    }

    /// <summary>Notes that a block is needed.</summary>
    public void Require(Cid cid)
    {
        var isInline = IsInlineLeaf(cid);
        if (_cids?.TryAdd(cid.ToV1(), isInline ? 0 : Missing) == true && !isInline)
            _missing++;
    }

    /// <summary>Notes, after the last received block, that the cluster has a block. Returns whether that one was missing.</summary>
    public bool Supply(Cid cid)
    {
        var key = cid.ToV1();
        return _cids?.ContainsKey(key) == true && Set(_cids, key, 0) == Missing;
    }

    /// <summary>Returns whether a block was received, or is linked by one that was.</summary>
    public bool Uses(Cid cid) => _cids?.ContainsKey(cid.ToV1()) == true;

    /// <summary>Returns whether the roots and all that is linked are known to be received or supplied.</summary>
    public bool IsWhole(IEnumerable<Cid> roots) => _cids is { } cids && _missing == 0 && roots.All(root => cids.ContainsKey(root.ToV1()));

    private static bool IsInlineLeaf(Cid cid) =>
        cid.Multihash.Code == MultihashCode.Identity && BlockLinks.Read(cid.Codec, cid.Multihash.Digest) is [];

    /// <summary>Returns the value that the block had before.</summary>
    private int Set(Dictionary<Cid, int> cids, Cid key, int bytes)
    {
        var before = cids.GetValueOrDefault(key);
        cids[key] = bytes;
        _missing -= before == Missing ? 1 : 0;
        NewBytes += bytes - Math.Max(0, before);
        return before;
    }
}
