using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Libp2p.Muxing;
using Libp2p.Negotiation;

namespace Libp2p.Hosting;

/// <summary>Reads a stream and counts its bytes. If the protocol was proposed optimistically, it first reads the response to the proposal.</summary>
internal sealed class CountingReader(YamuxStream muxed, ProtocolTraffic traffic, string? unconfirmed) : PipeReader
{
    private readonly PipeReader _inner = muxed.Input;
    private ReadOnlySequence<byte> _current;
    private string? _unconfirmed = unconfirmed;

    // A read that was cancelled between the two responses is followed by one that finds the second.
    private bool _headerConfirmed;

    public override bool TryRead(out ReadResult result)
    {
        result = default;
        if (_unconfirmed is not null || !_inner.TryRead(out result)) return false;
        _current = result.Buffer;
        return true;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (_unconfirmed is not null) await ConfirmAsync(cancellationToken);
        var result = await _inner.ReadAsync(cancellationToken);
        _current = result.Buffer;
        return result;
    }

    private async Task ConfirmAsync(CancellationToken cancellationToken)
    {
        muxed.Flush();
        try
        {
            var channel = new PipeMultistreamChannel(_inner, muxed.Output);
            if (!_headerConfirmed) await Multistream.ConfirmHeaderAsync(channel, cancellationToken);
            _headerConfirmed = true;
            await Multistream.ConfirmAsync(channel, _unconfirmed!, cancellationToken);
        }
        catch (Exception e) when (e is ProtocolNotSupportedException or NegotiationException)
        {
            muxed.Reset(StreamErrorCode.ProtocolNegotiationFailed);
            throw;
        }
        _unconfirmed = null;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        traffic.AddReceived(_current.Slice(0, consumed).Length);
        _current = default;
        _inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => _inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _inner.Complete(exception);
}

/// <summary>Writes a stream and counts its bytes.</summary>
internal sealed class CountingWriter(PipeWriter inner, ProtocolTraffic traffic) : PipeWriter
{
    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => inner.UnflushedBytes;

    public override void Advance(int bytes)
    {
        inner.Advance(bytes);
        traffic.AddSent(bytes);
    }

    public override Memory<byte> GetMemory(int sizeHint = 0) => inner.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => inner.GetSpan(sizeHint);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) => inner.FlushAsync(cancellationToken);

    public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        traffic.AddSent(source.Length);
        return inner.WriteAsync(source, cancellationToken);
    }

    public override void CancelPendingFlush() => inner.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);
}
