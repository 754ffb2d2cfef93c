using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Libp2p.Transport;

namespace Libp2p.Security.Noise;

/// <summary>Transport messages of Noise: two bytes of length, cipher text, tag. Nothing is allocated per frame.</summary>
internal sealed class NoiseStream : AsyncStreamDecorator
{
    public const int MaxPlain = ushort.MaxValue - NoiseHandshake.TagSize;

    private const int Prefix = 2;
    private const int Overhead = Prefix + NoiseHandshake.TagSize;

    // As many full frames as one write to the layer beneath carries.
    private const int FramesPerWrite = 4;
    private const int SmallBuffer = 4096;

    private readonly ChaCha20Poly1305 _sealing;
    private readonly ChaCha20Poly1305 _opening;
    private readonly byte[] _sendIv = new byte[12];
    private readonly byte[] _receiveIv = new byte[12];
    private ulong _sent;
    private ulong _received;
    private bool _broken;

    // Cipher text that was read ahead: buffer[start..end]. Plain text that did not fit the caller: buffer[plainStart..plainEnd].
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(SmallBuffer);
    private int _start;
    private int _end;
    private int _plainStart;
    private int _plainEnd;

    public NoiseStream(Stream inner, ReadOnlySpan<byte> sendKey, ReadOnlySpan<byte> receiveKey) : base(inner)
    {
        _sealing = new ChaCha20Poly1305(sendKey);
        _opening = new ChaCha20Poly1305(receiveKey);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> destination, CancellationToken cancellationToken = default)
    {
        if (destination.IsEmpty) return 0;
        while (true)
        {
            if (_plainEnd > _plainStart) return TakePlain(destination.Span);
            if (TryOpen(destination.Span, out int n))
            {
                // A full frame is part of a larger write, whose rest has usually arrived with it.
                if (n == MaxPlain) return n + OpenFollowing(destination.Span[n..]);
                // An empty frame is legal and is not the end.
                if (n > 0) return n;
                continue;
            }
            int read = await Inner.ReadAsync(_buffer.AsMemory(_end), cancellationToken);
            if (read == 0) return _end == _start ? 0 : throw new EndOfStreamException("The connection ended inside a Noise frame.");
            _end += read;
        }
    }

    /// <summary>Opens the further frames that have arrived whole and fit, so that the layers above handle them in one step.</summary>
    private int OpenFollowing(Span<byte> destination)
    {
        int total = 0;
        while (_plainEnd == _plainStart && _end - _start >= Prefix)
        {
            int frame = Prefix + BinaryPrimitives.ReadUInt16BigEndian(_buffer.AsSpan(_start));
            if (frame - Overhead > destination.Length - total || !TryOpen(destination[total..], out int count)) break;
            total += count;
        }
        return total;
    }

    private int TakePlain(Span<byte> destination)
    {
        int n = Math.Min(destination.Length, _plainEnd - _plainStart);
        _buffer.AsSpan(_plainStart, n).CopyTo(destination);
        _plainStart += n;
        return n;
    }

    /// <summary>Opens the next frame if it is complete, into the destination when it fits; otherwise makes room for the rest of it.</summary>
    private bool TryOpen(Span<byte> destination, out int count)
    {
        count = 0;
        if (_broken) throw new HandshakeException("The Noise session is broken by an earlier frame.");
        int held = _end - _start;
        int frame = held < Prefix ? Prefix : Prefix + BinaryPrimitives.ReadUInt16BigEndian(_buffer.AsSpan(_start));
        if (held < frame)
        {
            MakeRoom(frame);
            return false;
        }
        int plain = frame - Overhead;
        if (plain < 0) throw Break("The peer sent a Noise frame that is too short for its tag.");
        var sealedText = _buffer.AsSpan(_start + Prefix, plain);
        var tag = _buffer.AsSpan(_start + Prefix + plain, NoiseHandshake.TagSize);
        bool direct = plain <= destination.Length;
        BinaryPrimitives.WriteUInt64LittleEndian(_receiveIv.AsSpan(4), _received);
        try
        {
            _opening.Decrypt(_receiveIv, sealedText, tag, direct ? destination[..plain] : sealedText);
        }
        catch (AuthenticationTagMismatchException)
        {
            throw Break("The peer sent a Noise frame that does not authenticate.");
        }
        _received++;
        if (!direct) (_plainStart, _plainEnd) = (_start + Prefix, _start + Prefix + plain);
        _start += frame;
        if (direct && _start == _end) _start = _end = 0;
        count = direct ? plain : TakePlain(destination);
        return true;
    }

    private void MakeRoom(int frame)
    {
        // Room for the frame at hand and, under load, for the next one as well.
        int wanted = frame <= SmallBuffer ? SmallBuffer : 2 * (ushort.MaxValue + Prefix);
        if (_buffer.Length >= wanted)
        {
            if (_start == 0 || _buffer.Length - _start >= frame) return;
            _buffer.AsSpan(_start, _end - _start).CopyTo(_buffer);
        }
        else
        {
            byte[] larger = ArrayPool<byte>.Shared.Rent(wanted);
            _buffer.AsSpan(_start, _end - _start).CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_buffer);
            _buffer = larger;
        }
        _end -= _start;
        _start = 0;
    }

    private HandshakeException Break(string message)
    {
        _broken = true;
        return new HandshakeException(message);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        while (!source.IsEmpty)
        {
            int batch = Math.Min(source.Length, FramesPerWrite * MaxPlain);
            int frames = (batch + MaxPlain - 1) / MaxPlain;
            byte[] wire = ArrayPool<byte>.Shared.Rent(batch + frames * Overhead);
            try
            {
                int n = Seal(source.Span[..batch], wire);
                await Inner.WriteAsync(wire.AsMemory(0, n), cancellationToken);
            }
            finally
            {
                ArrayPool<byte>.Shared.Return(wire);
            }
            source = source[batch..];
        }
    }

    private int Seal(ReadOnlySpan<byte> source, Span<byte> wire)
    {
        int n = 0;
        while (!source.IsEmpty)
        {
            int plain = Math.Min(source.Length, MaxPlain);
            BinaryPrimitives.WriteUInt16BigEndian(wire[n..], (ushort)(plain + NoiseHandshake.TagSize));
            BinaryPrimitives.WriteUInt64LittleEndian(_sendIv.AsSpan(4), _sent++);
            _sealing.Encrypt(_sendIv, source[..plain], wire.Slice(n + Prefix, plain), wire.Slice(n + Prefix + plain, NoiseHandshake.TagSize));
            n += plain + Overhead;
            source = source[plain..];
        }
        return n;
    }

}
