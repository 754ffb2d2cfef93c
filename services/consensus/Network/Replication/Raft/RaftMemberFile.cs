using System.Buffers.Binary;
using System.Net;
using DotNext.Buffers;
using DotNext.Buffers.Binary;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using Libp2p;

namespace Cluster.Consensus.RaftReplication;

/// <summary>The members, in a file beside the log. It is written when a change of the membership in the log is committed.</summary>
internal sealed class RaftMemberFile(string path) : PersistentClusterConfigurationStorage<EndPoint>(path)
{
    /// <summary>Returns whether a file is missing or lists no member. The number of members follows the index of their entry.</summary>
    internal static bool IsEmpty(string path) => !File.Exists(path)
        || !BinaryPrimitives.TryReadInt32LittleEndian([.. File.ReadAllBytes(path).Skip(sizeof(long))], out var count)
        || count == 0;

    protected override void Encode(EndPoint address, ref BufferWriterSlim<byte> writer)
    {
        var id = ((RaftEndPoint)address).Peer.Bytes;
        writer.WriteLittleEndian(id.Length);
        writer.Write(id);
    }

    protected override EndPoint Decode(ref SequenceReader reader)
    {
        var length = reader.ReadLittleEndian<int>();
        if (length is < 1 or > 128)
            throw new FormatException("the list of Raft members is damaged");
        var id = new byte[length];
        reader.Read(id);
        return new RaftEndPoint(PeerId.FromBytes(id));
    }
}
