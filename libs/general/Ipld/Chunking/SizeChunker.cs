namespace Ipld;

/// <summary>Pieces of one size; the last may be shorter.</summary>
internal sealed class SizeChunker(Stream source, int size) : Chunker
{
    private byte[]? _buffer;
    private bool _ended;
    private bool _disposed;

    public override async ValueTask<bool> MoveNextAsync(CancellationToken cancellationToken)
    {
        Current = default;
        if (_ended)
        {
            return false;
        }

        _buffer ??= PieceBuffers.Rent(LeafFrame.MaxHead + size + LeafFrame.MaxTail);
        var piece = _buffer.AsMemory(LeafFrame.MaxHead, size);
        var filled = await FillAsync(source, piece, cancellationToken).ConfigureAwait(false);
        // An end exactly at the start of a chunk is not remembered: as in boxo the stream is read again, and each time a progress object is
        // written.
        _ended = filled > 0 && filled < size;
        Current = piece[..filled];
        return filled > 0;
    }

    internal override (byte[] Buffer, int Start)? TakeCurrent()
    {
        if (_buffer is not { } taken)
        {
            return null;
        }

        _buffer = null;
        return (taken, LeafFrame.MaxHead);
    }

    protected override void Dispose(bool disposing)
    {
        if (!_disposed && _buffer is { } buffer)
        {
            PieceBuffers.Return(buffer);
        }

        _disposed = true;
        _buffer = null;
    }
}
