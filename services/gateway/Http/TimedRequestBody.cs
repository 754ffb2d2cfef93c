using System.IO.Pipelines;

namespace Cluster.Gateway.Http;

/// <summary>A request body that must have arrived before a deadline. The response may take longer, as with Go's <c>ReadTimeout</c>.</summary>
/// <param name="body">The body.</param>
/// <param name="onTimeout">Called when the deadline is missed.</param>
/// <param name="deadline">Cancelled at the deadline.</param>
internal sealed class TimedRequestBody(PipeReader body, Action onTimeout, CancellationToken deadline) : PipeReader
{
    /// <inheritdoc/>
    /// <exception cref="IOException">The body has not arrived in time.</exception>
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        // What has arrived may be read at any time.
        if (body.TryRead(out ReadResult result)) return result;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline);
        try
        {
            return await body.ReadAsync(ended.Token);
        }
        catch (OperationCanceledException error) when (deadline.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            onTimeout();
            throw new IOException("i/o timeout: the request has not arrived within read_timeout", error);
        }
    }

    /// <inheritdoc/>
    public override bool TryRead(out ReadResult result) => body.TryRead(out result);

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed) => body.AdvanceTo(consumed);

    /// <inheritdoc/>
    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => body.AdvanceTo(consumed, examined);

    /// <inheritdoc/>
    public override void CancelPendingRead() => body.CancelPendingRead();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => body.Complete(exception);

    /// <inheritdoc/>
    public override ValueTask CompleteAsync(Exception? exception = null) => body.CompleteAsync(exception);
}
