using System.Net;

namespace Cluster.Hosting.Clients;

/// <summary>Keeps a gRPC call from sending data after the end of its request.</summary>
/// <remarks>
/// When a call fails or is cancelled, the gRPC client ends the request without waiting for a running write. Kestrel closes the
/// connection when it receives that data. All other calls on the connection would then fail.
/// </remarks>
public sealed class LateWriteHandler(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    /// <inheritdoc/>
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // The single message of a unary call is written before its request ends.
        if (request.Content is { } content && !ConnectionRetryHandler.IsRetryable(request))
            request.Content = new GuardedContent(content);
        return base.SendAsync(request, cancellationToken);
    }

    private sealed class GuardedContent : HttpContent
    {
        private readonly HttpContent _content;

        public GuardedContent(HttpContent content)
        {
            _content = content;
            Headers.ContentType = content.Headers.ContentType;
        }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            var guarded = new GuardedStream(stream);
            bool isCut;
            try
            {
                await _content.CopyToAsync(guarded, context, cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                isCut = await guarded.EndAsync().ConfigureAwait(false);
            }

            // The exception resets the stream, so that the server cannot take a part of the request for the whole.
            if (isCut)
                throw new OperationCanceledException("the call has ended during a write");
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
                _content.Dispose();
            base.Dispose(disposing);
        }
    }

    /// <summary>Takes one write at a time. It is never disposed, because the gRPC client may still try a write after the end.</summary>
    private sealed class GuardedStream(Stream inner) : Stream
    {
        private readonly SemaphoreSlim _writing = new(1);
        private readonly CancellationTokenSource _ended = new();

        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        /// <summary>Refuses further writes, and waits for the end of a running one. Returns whether there was one.</summary>
        public async ValueTask<bool> EndAsync()
        {
            var isIdle = await _writing.WaitAsync(0).ConfigureAwait(false);
            await _ended.CancelAsync().ConfigureAwait(false);
            if (!isIdle)
                await _writing.WaitAsync().ConfigureAwait(false);
            return !isIdle;
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await _writing.WaitAsync(_ended.Token).ConfigureAwait(false);
            try
            {
                using var link = cancellationToken.UnsafeRegister(static ended => ((CancellationTokenSource)ended!).Cancel(), _ended);
                await inner.WriteAsync(buffer, _ended.Token).ConfigureAwait(false);
            }
            finally
            {
                _writing.Release();
            }
        }

        public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

        public override void Flush() => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
