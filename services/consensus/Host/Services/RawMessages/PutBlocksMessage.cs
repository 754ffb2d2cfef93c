using System.Buffers;
using Cluster.Consensus.PeerRpc;
using Cluster.Model;
using Google.Protobuf;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Services;

/// <summary>
/// A <c>NetworkPutBlocksRequest</c> with its blocks in pooled memory. The generated class allocates each of them, and collecting that garbage takes longer than
/// sending the blocks.
/// </summary>
/// <param name="Peers">The peers, in the first message.</param>
/// <param name="Blocks">The blocks; the receiver releases them.</param>
/// <param name="End">The roots, in the last message.</param>
public sealed record PutBlocksMessage(IReadOnlyList<ByteString> Peers, SharedBlocks Blocks, V1.UploadEnd? End)
{
    /// <summary>The ID of the upload, in the first message; empty if the sender is older.</summary>
    public ByteString UploadId { get; init; } = ByteString.Empty;

    internal static Marshaller<PutBlocksMessage> Marshaller { get; } = Marshallers.Create(
        static (PutBlocksMessage _, SerializationContext _) => throw new NotSupportedException("requests are only received"),
        static context => Read(context.PayloadAsReadOnlySequence()));

    /// <summary>Reads a message from its wire form.</summary>
    /// <exception cref="FormatException">It is malformed.</exception>
    internal static PutBlocksMessage Read(in ReadOnlySequence<byte> message)
    {
        var length = checked((int)message.Length);
        var memory = ArrayPool<byte>.Shared.Rent(length);
        message.CopyTo(memory);
        List<ByteString> peers = [];
        List<V1.Block> blocks = [];
        V1.UploadEnd? end = null;
        var uploadId = ByteString.Empty;
        var fields = new ProtobufReader(memory.AsSpan(0, length));
        while (fields.Next())
        {
            if (fields.Field == V1.NetworkPutBlocksRequest.PeersFieldNumber)
                peers.Add(ByteString.CopyFrom(fields.Content));
            else if (fields.Field == V1.NetworkPutBlocksRequest.BlocksFieldNumber)
                blocks.Add(ReadBlock(memory.AsMemory(fields.ContentStart, fields.Content.Length)));
            else if (fields.Field == V1.NetworkPutBlocksRequest.EndFieldNumber)
                end = ReadEnd(fields.Content);
            else if (fields.Field == V1.NetworkPutBlocksRequest.UploadIdFieldNumber)
                uploadId = ByteString.CopyFrom(fields.Content);
        }

        return new PutBlocksMessage(peers, new SharedBlocks(blocks, memory), end) { UploadId = uploadId };
    }

    private static V1.UploadEnd ReadEnd(ReadOnlySpan<byte> message)
    {
        try
        {
            return V1.UploadEnd.Parser.ParseFrom(message);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new FormatException($"the end of the blocks is invalid: {e.Message}", e);
        }
    }

    private static V1.Block ReadBlock(ReadOnlyMemory<byte> message)
    {
        var block = new V1.Block();
        var fields = new ProtobufReader(message.Span);
        while (fields.Next())
        {
            if (fields.Field == V1.Block.CidFieldNumber)
                block.Cid = ByteString.CopyFrom(fields.Content);
            else if (fields.Field == V1.Block.DataFieldNumber)
                block.Data = UnsafeByteOperations.UnsafeWrap(message.Slice(fields.ContentStart, fields.Content.Length));
        }

        return block;
    }
}
