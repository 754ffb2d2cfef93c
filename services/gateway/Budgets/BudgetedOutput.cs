using System.IO.Pipelines;
using Cluster.Gateway.Http;

namespace Cluster.Gateway.Budgets;

/// <summary>A response body that reserves the bytes of its largest flush. Not thread-safe.</summary>
internal sealed class BudgetedOutput(PipeWriter output, BudgetLease lease) : PipeWriter
{
    // A forwarded response is copied in chunks of 64 KiB.
    private long _covered = BudgetLease.FreeBytes;
    private long _unflushed;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => _unflushed;

    public override Memory<byte> GetMemory(int sizeHint = 0) => output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => output.GetSpan(sizeHint);

    public override void Advance(int bytes)
    {
        _unflushed += bytes;
        output.Advance(bytes);
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        if (_unflushed > _covered && !lease.HasSlot)
        {
            try
            {
                lease.ReserveResponse(_unflushed - _covered);
                _covered = _unflushed;
            }
            catch (LimitException)
            {
                // Written bytes cannot be replaced by an error.
                lease.Evict();
                throw;
            }
        }

        _unflushed = 0;
        return lease.WaitForClientAsync(output.FlushAsync(cancellationToken));
    }

    public override void CancelPendingFlush() => output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => output.Complete(exception);
}
