using Google.Protobuf;
using Ipld;
using Libp2p;

namespace Cluster.Consensus.Copies;

/// <summary>The results of a search for a block.</summary>
public enum BlockOutcome
{
    /// <summary>A peer that may have the block has not said whether it does.</summary>
    Unknown,

    /// <summary>A peer has sent bytes that match the CID.</summary>
    Found,

    /// <summary>Every peer that was to be asked has responded, and lacks the block or has sent wrong bytes.</summary>
    Absent,
}

/// <summary>The reasons why one peer has not supplied a block.</summary>
public enum BlockMissKind
{
    /// <summary>The peer has not responded, or could not read the block. That says nothing about its copy.</summary>
    Failed,

    /// <summary>The peer cannot send such a block over the cluster's connection. One of v1.1.6 cannot send any.</summary>
    Unsupported,

    /// <summary>The peer's IPFS daemon does not have the block, or does not hand it out.</summary>
    Missing,

    /// <summary>The peer has sent bytes that do not match the CID.</summary>
    Corrupt,
}

/// <summary>A block, and the pin whose holders should have it. The pin is undefined if it is not known.</summary>
public readonly record struct WantedBlock(Cid Pin, Cid Cid);

/// <summary>A peer that has not supplied a block. The reason continues a sentence that begins with the peer's name.</summary>
public sealed record BlockMiss(PeerId Peer, BlockMissKind Kind, string Reason)
{
    /// <summary>Whether the call has failed only because too many others to that peer were in progress.</summary>
    public bool IsBusy { get; init; }
}

/// <summary>The result for one wanted block.</summary>
/// <param name="Index">Its position in the request.</param>
/// <param name="Outcome">Whether it was found.</param>
/// <param name="Misses">The peers that were asked without success.</param>
public sealed record BlockRead(int Index, BlockOutcome Outcome, IReadOnlyList<BlockMiss> Misses)
{
    /// <summary>The hashed bytes, if it was found.</summary>
    public ByteString Data { get; init; } = ByteString.Empty;

    /// <summary>The links that <see cref="BlockReadOptions.IsBackup"/> asks for; null if Kubo has not listed them.</summary>
    public IReadOnlyList<ByteString>? Links { get; init; }

    /// <summary>The peer that has sent it.</summary>
    public PeerId Source { get; init; }
}
