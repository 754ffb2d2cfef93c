using Cluster.Contracts.V1;
using Cluster.Gateway.Adder;
using Google.Protobuf;
using Ipld;

namespace Cluster.Gateway.Folders;

/// <summary>
/// The blocks that an attempt at a change has sent before another version came first. Their receivers keep them for the next attempts:
/// as the pin of the attempt if it was staged, and otherwise for as long as its session is open.
/// </summary>
/// <param name="Session">The upload of the blocks.</param>
/// <param name="Version">The version that they were to become.</param>
/// <param name="Blocks">Their CIDs.</param>
internal sealed record SentBlocks(UploadSession Session, NewVersion Version, HashSet<Cid> Blocks)
{
    /// <summary>Fewer bytes are sent again, because that is cheaper than keeping them.</summary>
    public const int MinBytes = 64 << 10;

    /// <summary>Returns whether all peers of a later upload have a block.</summary>
    public bool Has(Cid block, IEnumerable<ByteString> peers) => Blocks.Contains(block) && !peers.Except(Session.Receivers).Any();
}
