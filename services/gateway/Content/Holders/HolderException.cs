using Cluster.Contracts;
using Cluster.Contracts.V1;

namespace Cluster.Gateway.Content.Holders;

/// <summary>The reasons why a peer does not deliver.</summary>
internal enum HolderFault
{
    /// <summary>The peer or its IPFS daemon does not respond, or cannot serve at all.</summary>
    Unavailable,

    /// <summary>The peer has no whole copy, or not yet.</summary>
    Incomplete,

    /// <summary>The copy is damaged or lacks a block.</summary>
    Damaged,

    /// <summary>The peer's IPFS daemon is another cluster, which keeps the content on another of its peers.</summary>
    Indirect,

    /// <summary>The peer lacks the protocol, as v1.1.6 does.</summary>
    Unsupported,

    /// <summary>A CAR of the content would crash the peer's IPFS daemon.</summary>
    NoCar,

    /// <summary>The peer is still finding out whether it would.</summary>
    NoCarYet,
}

/// <summary>The failure of one peer. The message continues a sentence that begins with the peer's name.</summary>
internal sealed class HolderException(ContentHolder holder, HolderFault fault, string reason) : Exception(reason)
{
    public ContentHolder Holder => holder;

    public HolderFault Fault => fault;

    /// <summary>The status of its IPFS daemon, if the content itself may be the cause; otherwise 0.</summary>
    public int Status { get; init; }

    public static HolderException CreateUnavailable(ContentHolder holder, string error) =>
        new(holder, HolderFault.Unavailable, $"is unavailable ({error})");

    public static HolderException CreateIndirect(ContentHolder holder) =>
        new(holder, HolderFault.Indirect, "keeps its copy in another cluster");

    /// <summary>Returns the sentence, without a full stop.</summary>
    public string Describe() => $"peer \"{(holder.PeerName.Length > 0 ? holder.PeerName : holder.Peer.ToPeerId())}\" {Message}";
}
