using Cluster.Contracts;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>The state of the search for one block, which decides whom to ask next and when to give up. No I/O. Not thread-safe.</summary>
/// <param name="index">Its position in the request.</param>
/// <param name="wanted">The block.</param>
/// <param name="pin">The record of its pin; null if the pinset has none.</param>
/// <param name="peers">The peers that may have it, in the order in which to ask them.</param>
/// <param name="options">The options of the read.</param>
internal sealed class SoughtBlock(int index, WantedBlock wanted, Pin? pin, IReadOnlyList<PeerId> peers, BlockReadOptions options)
{
    private const int MaxPeers = 32;

    private readonly List<BlockMiss> _misses = [];
    private int _asked;
    private bool _isFetched;

    public WantedBlock Wanted => wanted;

    /// <summary>Whether the holder has to list its links. The root of a direct pin needs none.</summary>
    public bool NeedsLinks => options.IsBackup && pin is not { MaxDepth: 0 } && BackupLimits.NeedsLinks(wanted.Cid);

    /// <summary>The CID to ask for. Under its raw CID, a block can be read even if no peer knows its codec.</summary>
    public Cid Cid => BackupLimits.NeedsLinks(wanted.Cid) && !NeedsLinks ? Cid.CreateV1(Multicodec.Raw, wanted.Cid.Multihash) : wanted.Cid;

    public bool IsSharded => pin is { Type: PinType.Meta };

    public bool IsCompleted { get; private set; }

    /// <summary>Whether every peer has been asked without success.</summary>
    public bool IsExhausted => !IsCompleted && _misses.Count == Math.Min(peers.Count, MaxPeers) + (_isFetched ? 1 : 0);

    /// <summary>Returns whether the pin obliges a peer to have the block.</summary>
    public bool IsExpectedAt(PeerId peer) => BlockSources.IsHolder(pin, peer) && (pin!.MaxDepth != 0 || wanted.Cid == pin.Cid);

    /// <summary>Returns the peers to ask now. Each of them must lead to a miss or to the block.</summary>
    public IEnumerable<PeerId> TakeNextPeers()
    {
        var (first, left) = (_asked, IsCompleted ? 0 : Math.Min(peers.Count, MaxPeers) - _asked);
        _asked += options.AsksAllAtOnce ? left : Math.Min(left, 1);
        return peers.Take(first.._asked);
    }

    /// <summary>Returns true, once, if the last way to the block is a fetch by the local IPFS daemon.</summary>
    public bool TryBeginFetch()
    {
        if (_isFetched || !options.IsBackup || !IsExhausted)
            return false;
        return _isFetched = _misses.Exists(miss => miss.Kind == BlockMissKind.Unsupported && IsExpectedAt(miss.Peer));
    }

    public void AddMiss(BlockMiss miss) => _misses.Add(miss);

    /// <summary>Ends the search, and returns its result without the bytes.</summary>
    public BlockRead Complete(bool isFound)
    {
        IsCompleted = true;
        var isAbsent = _misses.Count(static miss => miss.Kind is BlockMissKind.Missing or BlockMissKind.Corrupt) == peers.Count;
        return new(index, isFound ? BlockOutcome.Found : isAbsent && !_isFetched ? BlockOutcome.Absent : BlockOutcome.Unknown, _misses);
    }
}
