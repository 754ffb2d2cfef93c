using System.Buffers;
using Grpc.Core;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Encodes gRPC messages without a transport, so that the two sides of a call share no object.</summary>
internal static class MessageCodec
{
    public static byte[] Encode<T>(this Marshaller<T> marshaller, T message)
    {
        var output = new Output();
        marshaller.ContextualSerializer(message, output);
        return output.Buffer.WrittenSpan.ToArray();
    }

    public static T Decode<T>(this Marshaller<T> marshaller, byte[] bytes) => marshaller.ContextualDeserializer(new Input(bytes));

    private sealed class Output : SerializationContext
    {
        public ArrayBufferWriter<byte> Buffer { get; } = new();

        public override IBufferWriter<byte> GetBufferWriter() => Buffer;

        public override void SetPayloadLength(int payloadLength) => Buffer.GetMemory(payloadLength);

        public override void Complete(byte[] payload) => Buffer.Write(payload);

        public override void Complete()
        {
            // The bytes are in the buffer already.
        }
    }

    private sealed class Input(byte[] bytes) : DeserializationContext
    {
        public override int PayloadLength => bytes.Length;

        public override byte[] PayloadAsNewBuffer() => bytes;

        public override ReadOnlySequence<byte> PayloadAsReadOnlySequence() => new(bytes);
    }
}
