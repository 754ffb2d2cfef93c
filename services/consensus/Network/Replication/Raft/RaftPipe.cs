using System.IO.Pipelines;
using Libp2p;
using Microsoft.AspNetCore.Connections;

namespace Cluster.Consensus.RaftReplication;

/// <summary>
/// Reports the end of a stream by the exception that the library expects. It logs any other as an error, but members end streams whenever
/// they stop, the leader changes or a response is late.
/// </summary>
internal sealed class RaftPipe(PipeReader input, PipeWriter output) : IDuplexPipe
{
    public PipeReader Input { get; } = new Reader(input);

    public PipeWriter Output { get; } = new Writer(output);

    private static async ValueTask<T> TranslateAsync<T>(ValueTask<T> operation)
    {
        try
        {
            return await operation;
        }
        catch (Exception error) when (error is StreamResetException or ConnectionClosedException)
        {
            throw new ConnectionResetException(error.Message, error);
        }
    }

    private sealed class Reader(PipeReader input) : PipeReader
    {
        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            TranslateAsync(input.ReadAsync(cancellationToken));

        public override bool TryRead(out ReadResult result) => input.TryRead(out result);

        public override void AdvanceTo(SequencePosition consumed) => input.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => input.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => input.Complete(exception);
    }

    private sealed class Writer(PipeWriter output) : PipeWriter
    {
        public override bool CanGetUnflushedBytes => output.CanGetUnflushedBytes;

        public override long UnflushedBytes => output.UnflushedBytes;

        public override ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default) =>
            TranslateAsync(output.WriteAsync(source, cancellationToken));

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
            TranslateAsync(output.FlushAsync(cancellationToken));

        public override Memory<byte> GetMemory(int sizeHint = 0) => output.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => output.GetSpan(sizeHint);

        public override void Advance(int bytes) => output.Advance(bytes);

        public override void CancelPendingFlush() => output.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => output.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => output.CompleteAsync(exception);
    }
}
