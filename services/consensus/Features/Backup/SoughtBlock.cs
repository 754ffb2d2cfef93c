using Cluster.Contracts;
using Cluster.Model;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Backup;

/// <summary>A block that a backup wants, and the state of the search for it. One task at a time may change it.</summary>
/// <param name="index">Its position in the request.</param>
/// <param name="cid">The block.</param>
/// <param name="pinCid">The pin that has it.</param>
/// <param name="pin">The record of that pin; null if it has left the pinset.</param>
/// <param name="peers">The peers to ask, in order.</param>
internal sealed class SoughtBlock(int index, Cid cid, Cid pinCid, Pin? pin, IReadOnlyList<PeerId> peers)
{
    private const int MaxMisses = 3;

    private readonly List<string> _misses = [];

    public int Index => index;

    public Cid PinCid => pinCid;

    public IReadOnlyList<PeerId> Peers => peers;

    /// <summary>The CID to ask for. The root of a direct pin needs no links, so it can be read even if no peer knows its codec.</summary>
    public Cid Cid { get; } = pin is { MaxDepth: 0 } && BackupLimits.NeedsLinks(cid) ? Cid.CreateV1(Multicodec.Raw, cid.Multihash) : cid;

    public bool IsFound { get; set; }

    /// <summary>Whether a holder may have it, and can send it only to the local IPFS daemon.</summary>
    public bool NeedsFetch { get; private set; }

    /// <summary>Returns the sentence that says why the block was not found.</summary>
    public string Describe() => $"no peer has sent the block {cid}{string.Concat(_misses.Select(static miss => "; " + miss))}";

    /// <summary>Notes that a peer has not sent the block. Peers that are not allocated are expected to lack it.</summary>
    public void NoteMiss(PeerId peer, string text)
    {
        if (IsAllocatedTo(peer) && _misses.Count < MaxMisses)
            _misses.Add(text);
    }

    /// <summary>Notes that the local IPFS daemon has not fetched the block.</summary>
    public void NoteFailedFetch(string text) => _misses.Add(text);

    /// <summary>Notes that a peer cannot send the block itself.</summary>
    public void NoteIndirect(PeerId peer) => NeedsFetch |= IsAllocatedTo(peer);

    private bool IsAllocatedTo(PeerId peer) => pin is not null && !pin.IsRemoteFor(peer);
}
