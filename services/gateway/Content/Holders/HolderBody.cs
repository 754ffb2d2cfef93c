using Libp2p.Transfers;

namespace Cluster.Gateway.Content.Holders;

/// <summary>
/// The body of a holder's response under a <see cref="TransferWatch"/>, which runs only during reads. A read throws a
/// <see cref="TransferException"/> if the holder is silent or stuck. Only the token of <see cref="OpenAsync"/> cancels it. Not thread-safe.
/// </summary>
internal sealed class HolderBody(Stream body, ProbedLiveness? holder, TransferWatch watch) : Stream
{
    /// <summary>The option by which a request names the liveness of its holder.</summary>
    public static readonly HttpRequestOptionsKey<ProbedLiveness> LivenessKey = new("Cluster.HolderLiveness");

    public TransferWatch Watch => watch;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public static async Task<HolderBody> OpenAsync(
        HttpResponseMessage response, TimeProvider timeProvider, CancellationToken cancellationToken)
    {
        var body = await response.Content.ReadAsStreamAsync(cancellationToken);
        ProbedLiveness? holder = null;
        response.RequestMessage?.Options.TryGetValue(LivenessKey, out holder);
        return new(body, holder, new(holder, timeProvider, cancellationToken));
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        watch.Resume();
        try
        {
            var length = await body.ReadAsync(buffer, watch.Token);
            holder?.MarkHeard();
            return length;
        }
        catch (Exception error) when (error is OperationCanceledException or IOException && watch.HasFailed)
        {
            throw watch.ToException();
        }
        finally
        {
            watch.Suspend();
        }
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            watch.Dispose();
            body.Dispose();
        }

        base.Dispose(disposing);
    }
}
