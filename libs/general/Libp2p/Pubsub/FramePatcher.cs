using System.Buffers;
using Libp2p.Wire;

namespace Libp2p.Pubsub;

/// <summary>
/// Sends a frame as its differences from the last one of the same length. A message that is published again and again differs from its
/// predecessor in little more than its signature. Both ends of a stream have one instance, which must see every frame. Not thread-safe.
/// </summary>
/// <remarks>
/// A packet is a protobuf. It has either the whole frame, or the frame's length followed by pairs of a number of equal bytes and the bytes
/// that come after them. A compressor with a window would save as much, but needs hundreds of kilobytes for each stream.
/// </remarks>
public sealed class FramePatcher
{
    /// <summary>The most that a packet is longer than its frame.</summary>
    public const int MaxOverhead = 6;

    private const int WholeField = 1;
    private const int LengthField = 2;
    private const int EqualField = 3;
    private const int ChangedField = 4;

    // Both ends must remember the same frames, so these limits are part of the protocol.
    private const int MaxFrames = 8;
    private const int MaxFrameBytes = 8 << 10;

    /// <summary>Fewer equal bytes cost less than the pair that would skip them.</summary>
    private const int MinEqualBytes = 5;

    /// <summary>The last frame of each length, the most recent at the end.</summary>
    private readonly List<byte[]> _frames = [];

    /// <summary>Returns the packet for a frame. The frame must not be changed afterwards.</summary>
    public ReadOnlyMemory<byte> Pack(byte[] frame)
    {
        ArgumentNullException.ThrowIfNull(frame);
        var packet = new ArrayBufferWriter<byte>(frame.Length + MaxOverhead);
        if (Find((ulong)frame.Length) is { } earlier)
            WriteDifferences(new ProtoWriter(packet), earlier, frame);
        if (packet.WrittenCount == 0 || packet.WrittenCount > frame.Length)
        {
            packet.ResetWrittenCount();
            new ProtoWriter(packet).Bytes(WholeField, frame);
        }

        Remember(frame);
        return packet.WrittenMemory;
    }

    /// <summary>Returns the frame of a packet, which must not be changed; null if the packet is malformed.</summary>
    public byte[]? Unpack(ReadOnlySpan<byte> packet)
    {
        var reader = new ProtoReader(packet);
        var frame = !reader.Next(out var field) ? null
            : field == WholeField ? reader.Bytes().ToArray()
            : field == LengthField ? Find(reader.Varint())?.ToArray()
            : null;
        if (frame is null)
            return null;
        for (var rest = frame.AsSpan(); reader.Next(out field);)
        {
            if (field == EqualField && reader.Varint() is var equal && equal <= (ulong)rest.Length)
                rest = rest[(int)equal..];
            else if (field == ChangedField && reader.Bytes() is var changed && changed.TryCopyTo(rest))
                rest = rest[changed.Length..];
            else
                return null;
        }

        if (reader.Malformed)
            return null;
        Remember(frame);
        return frame;
    }

    private static void WriteDifferences(ProtoWriter packet, ReadOnlySpan<byte> earlier, ReadOnlySpan<byte> frame)
    {
        packet.Varint(LengthField, (ulong)frame.Length);
        for (var at = 0; frame[at..].CommonPrefixLength(earlier[at..]) is var equal && at + equal < frame.Length;)
        {
            var start = at + equal;
            at = start + 1;
            while (at < frame.Length && frame[at..].CommonPrefixLength(earlier[at..]) < MinEqualBytes)
                at++;
            packet.Varint(EqualField, (ulong)equal);
            packet.Bytes(ChangedField, frame[start..at]);
        }
    }

    private byte[]? Find(ulong length) => _frames.Find(frame => (ulong)frame.Length == length);

    private void Remember(byte[] frame)
    {
        if (frame.Length is 0 or > MaxFrameBytes)
            return;
        _frames.RemoveAll(earlier => earlier.Length == frame.Length);
        if (_frames.Count == MaxFrames)
            _frames.RemoveAt(0);
        _frames.Add(frame);
    }
}
