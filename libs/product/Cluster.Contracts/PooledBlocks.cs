using System.Collections.Concurrent;
using Cluster.Contracts.Api.V1;
using Cluster.Contracts.V1;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Ipld;

namespace Cluster.Contracts;

/// <summary>Makes a client receive the large blocks of a backup as <see cref="PooledBytes"/>. Thread-safe.</summary>
public sealed class PooledBlocks : Interceptor
{
    private const int MinPooledBytes = 64 << 10;

    /// <summary>The number of the field <c>blocks</c> in both messages.</summary>
    private const int BlocksField = 1;

    // A channel keeps an entry for each method object that it has seen.
    private readonly ConcurrentDictionary<IMethod, IMethod> _methods = new();

    /// <summary>Parses a message as protobuf does. The bytes of its large blocks are rented.</summary>
    /// <exception cref="InvalidProtocolBufferException">It is malformed.</exception>
    public static ReadBlocksResponse Parse(ReadOnlyMemory<byte> bytes) =>
        Parse<ReadBlocksResponse>(bytes, static message => message.Blocks);

    /// <summary>Releases the bytes of some blocks that are no longer used.</summary>
    public static void Release(RepeatedField<BlockResult> blocks)
    {
        foreach (var block in blocks)
            PooledBytes.Release(block.Data);
    }

    /// <inheritdoc/>
    public override AsyncServerStreamingCall<TResponse> AsyncServerStreamingCall<TRequest, TResponse>(
        TRequest request,
        ClientInterceptorContext<TRequest, TResponse> context,
        AsyncServerStreamingCallContinuation<TRequest, TResponse> continuation)
    {
        ArgumentNullException.ThrowIfNull(continuation);
        if (request is not (ReadBlocksRequest or StoredBlocksRequest { Bulk: true, Fetch: false }))
            return continuation(request, context);
        var method = _methods.GetOrAdd(context.Method, static usual => Replace((Method<TRequest, TResponse>)usual));
        return continuation(request, new((Method<TRequest, TResponse>)method, context.Host, context.Options));
    }

    private static Method<TRequest, TResponse> Replace<TRequest, TResponse>(Method<TRequest, TResponse> method)
    {
        var usual = method.ResponseMarshaller;
        return new(method.Type, method.ServiceName, method.Name, method.RequestMarshaller, new(usual.ContextualSerializer, Read));

        TResponse Read(DeserializationContext input)
        {
            if (input.PayloadAsReadOnlySequence() is not { IsSingleSegment: true } bytes)
                return usual.ContextualDeserializer(input);
            return typeof(TResponse) == typeof(StoredBlocks)
                ? (TResponse)(object)Parse<StoredBlocks>(bytes.First, static message => message.Blocks)
                : (TResponse)(object)Parse(bytes.First);
        }
    }

    // Protobuf merges the fields of a message in their order, so it can be given all parts but the large ones.
    private static T Parse<T>(ReadOnlyMemory<byte> bytes, Func<T, RepeatedField<BlockResult>> getBlocks)
        where T : IMessage, new()
    {
        var message = new T();
        while (FindLargeField(bytes.Span, BlocksField) is var (start, value, end))
        {
            message.MergeFrom(bytes.Span[..start]);
            getBlocks(message).Add(ParseBlock(bytes[value..end]));
            bytes = bytes[end..];
        }

        message.MergeFrom(bytes.Span);
        return message;
    }

    private static BlockResult ParseBlock(ReadOnlyMemory<byte> bytes)
    {
        if (FindLargeField(bytes.Span, BlockResult.DataFieldNumber) is not var (start, value, end))
            return BlockResult.Parser.ParseFrom(bytes.Span);
        var block = BlockResult.Parser.ParseFrom(bytes.Span[..start]);
        block.Data = PooledBytes.Copy(new(bytes[value..end]));
        block.MergeFrom(bytes.Span[end..]);
        return block;
    }

    /// <summary>Returns the places of the tag, the value and the end of the first large field with a number.</summary>
    private static (int Start, int Value, int End)? FindLargeField(ReadOnlySpan<byte> message, int number)
    {
        for (var cursor = new ProtobufCursor(message); message.Length - cursor.Position > MinPooledBytes && cursor.Next();)
        {
            if (cursor.Field == number && cursor.IsBytes && cursor.Bytes.Length >= MinPooledBytes)
                return (cursor.Position - cursor.RawField.Length, cursor.Position - cursor.Bytes.Length, cursor.Position);
        }

        return null;
    }
}
