using System.Buffers;
using System.IO.Pipelines;

namespace Cluster.Gateway.Budgets;

/// <summary>A request body that reserves the bytes which its handler collects while it waits for more. Not thread-safe.</summary>
internal sealed class BudgetedBody(PipeReader body, BudgetLease lease) : PipeReader
{
    private ReadOnlySequence<byte> _buffer;
    private long _collected;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        lease.ReserveMessage(_collected);
        ReadResult result = await lease.WaitForClientAsync(body.ReadAsync(cancellationToken));
        _buffer = result.Buffer;
        return result;
    }

    public override bool TryRead(out ReadResult result)
    {
        bool hasRead = body.TryRead(out result);
        _buffer = result.Buffer;
        return hasRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => body.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _collected = _buffer.Slice(consumed, examined).Length;
        body.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => body.CancelPendingRead();

    public override void Complete(Exception? exception = null) => body.Complete(exception);
}
