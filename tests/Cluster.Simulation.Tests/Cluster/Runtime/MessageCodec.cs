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
        return output.Bytes;
    }

    public static T Decode<T>(this Marshaller<T> marshaller, byte[] bytes) => marshaller.ContextualDeserializer(new Input(bytes));

    private sealed class Output : SerializationContext, IBufferWriter<byte>
    {
        private int _written;

        public byte[] Bytes { get; private set; } = [];

        public void Advance(int count) => _written += count;

        public Memory<byte> GetMemory(int sizeHint) => Bytes.AsMemory(_written);

        public Span<byte> GetSpan(int sizeHint) => Bytes.AsSpan(_written);

        public override IBufferWriter<byte> GetBufferWriter() => this;

        public override void SetPayloadLength(int payloadLength) => Bytes = new byte[payloadLength];

        public override void Complete(byte[] payload) => Bytes = payload;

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
