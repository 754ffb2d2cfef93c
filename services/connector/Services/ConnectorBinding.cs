using System.Buffers;
using System.Runtime.CompilerServices;
using Cluster.Contracts.V1;
using Cluster.Hosting.Server;
using Cluster.Model;
using Google.Protobuf;
using Grpc.Core;
using Contract = Cluster.Contracts.V1.Connector;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace Cluster.Connector.Services;

/// <summary>
/// Binds the connector's service as generated, but reads uploaded blocks into pooled memory. The generated parser allocates each of them,
/// and collecting that garbage takes longer than storing the blocks.
/// </summary>
public static class ConnectorBinding
{
    private static readonly ConditionalWeakTable<PutBlocksRequest, byte[]> Buffers = [];

    /// <summary>Descriptor of the service, for reflection.</summary>
    public static ServiceDescriptor Descriptor => Contract.Descriptor;

    /// <summary>Called by the server.</summary>
    public static void BindService(ServiceBinderBase binder, Contract.ConnectorBase? service)
    {
        const string PutBlocks = nameof(Contract.ConnectorBase.PutBlocks);
        Contract.BindService(new FilteringServiceBinder(binder, PutBlocks), service);
        var requests = Marshallers.Create(
            static (PutBlocksRequest _, SerializationContext _) => throw new NotSupportedException("requests are only received"),
            static context => Read(context.PayloadAsReadOnlySequence()));
        var responses = Marshallers.Create<PutBlocksResponse>(MessageExtensions.ToByteArray, PutBlocksResponse.Parser.ParseFrom);
        binder.AddMethod(
            new Method<PutBlocksRequest, PutBlocksResponse>(
                MethodType.DuplexStreaming, "ipfscluster.v1.Connector", PutBlocks, requests, responses),
            service is null ? null : new DuplexStreamingServerMethod<PutBlocksRequest, PutBlocksResponse>(service.PutBlocks));
    }

    /// <summary>Returns the memory of a request to the pool. Its blocks must not be used afterwards.</summary>
    internal static void Release(PutBlocksRequest request)
    {
        if (Buffers.TryGetValue(request, out var buffer) && Buffers.Remove(request))
            ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <exception cref="FormatException">The message is malformed.</exception>
    /// <exception cref="InvalidProtocolBufferException">The same, for a field without blocks.</exception>
    internal static PutBlocksRequest Read(in ReadOnlySequence<byte> message)
    {
        var length = checked((int)message.Length);
        var buffer = ArrayPool<byte>.Shared.Rent(length);
        message.CopyTo(buffer);
        var request = new PutBlocksRequest();
        var fields = new ProtobufReader(buffer.AsSpan(0, length));
        while (fields.Next())
        {
            if (fields.Field == PutBlocksRequest.BlocksFieldNumber)
                request.Blocks.Add(ReadBlock(buffer.AsMemory(fields.ContentStart, fields.Content.Length)));
            else
                request.MergeFrom(fields.RawField);
        }

        Buffers.Add(request, buffer);
        return request;
    }

    private static Block ReadBlock(ReadOnlyMemory<byte> message)
    {
        var block = new Block();
        var fields = new ProtobufReader(message.Span);
        while (fields.Next())
        {
            if (fields.Field == Block.CidFieldNumber)
                block.Cid = ByteString.CopyFrom(fields.Content);
            else if (fields.Field == Block.DataFieldNumber)
                block.Data = UnsafeByteOperations.UnsafeWrap(message.Slice(fields.ContentStart, fields.Content.Length));
        }

        return block;
    }
}
