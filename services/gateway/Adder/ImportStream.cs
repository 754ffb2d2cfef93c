using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Cluster.IpfsUploads;
using Google.Protobuf;
using Grpc.Core;
using KuboRpc;

namespace Cluster.Gateway.Adder;

/// <summary>
/// Sends blocks to the local IPFS daemon, as one CAR file. The connector is between them only if it writes the files of blocks itself.
/// </summary>
internal sealed class ImportStream(LocalIpfsDaemon daemon, ByteString localPeer, TimeProvider timeProvider) : BlockDestination([localPeer])
{
    // Enough to hash while others are sent, and few enough to stay in the processor's caches: a block has 256 KiB by default.
    private const int MaxQueuedBatches = 4;

    // Small blocks are queued together, because waking the reader for each costs more than hashing it.
    private const int BatchBytes = 128 << 10;
    private const int BatchBlocks = 64;

    private readonly Channel<Queue<SharedBlock>> _batches = Channel.CreateBounded<Queue<SharedBlock>>(
        new BoundedChannelOptions(MaxQueuedBatches) { FullMode = BoundedChannelFullMode.Wait, SingleReader = false, SingleWriter = true });

    private readonly DestinationMeter _meter = new(timeProvider);
    private Queue<SharedBlock> _pending = new();
    private int _pendingBytes;
    private UploadEnd? _end;

    /// <inheritdoc/>
    public override ValueTask PutAsync(SharedBlock block, CancellationToken cancellationToken)
    {
        _pending.Enqueue(block);
        _pendingBytes += block.Data.Length;
        return _pendingBytes >= BatchBytes || _pending.Count >= BatchBlocks ? QueueAsync(cancellationToken) : ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        Release(_pending);
    }

    /// <inheritdoc/>
    protected override async Task<DestinationError?> SendAllAsync(CancellationToken cancellationToken)
    {
        try
        {
            await daemon.ImportAsync(ReadAsync(cancellationToken), () => _end, cancellationToken);
            MarkPinned(Peers[0]);
            return null;
        }
        catch (Exception error) when (error is KuboException or RpcException)
        {
            return DestinationError.FromException(error);
        }
    }

    /// <inheritdoc/>
    protected override async ValueTask CompleteAsync(UploadEnd end, CancellationToken cancellationToken)
    {
        _end = end;
        await QueueAsync(cancellationToken);
        _batches.Writer.TryComplete();
    }

    /// <inheritdoc/>
    protected override DestinationProgress GetProgress(ByteString peer) => _meter.Read();

    /// <inheritdoc/>
    protected override void Close()
    {
        _meter.End();
        _batches.Writer.TryComplete();
        while (_batches.Reader.TryRead(out Queue<SharedBlock>? batch)) Release(batch);
    }

    private static void Release(Queue<SharedBlock> blocks)
    {
        while (blocks.TryDequeue(out SharedBlock? block)) block.Release();
    }

    private async ValueTask QueueAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _batches.Writer.WriteAsync(_pending, cancellationToken);
            _pending = new();
        }
        catch (ChannelClosedException)
        {
            // The import has failed, and the reason is recorded.
            Release(_pending);
        }

        _pendingBytes = 0;
    }

    private async IAsyncEnumerable<KuboBlock> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        _meter.Rest();
        await foreach (Queue<SharedBlock> batch in _batches.Reader.ReadAllAsync(cancellationToken))
        {
            try
            {
                while (batch.TryPeek(out SharedBlock? block))
                {
                    _meter.Begin();
                    yield return new KuboBlock(block.Cid, block.Data);
                    _meter.Rest(block.Data.Length);
                    batch.Dequeue().Release();
                }
            }
            finally
            {
                Release(batch);
            }
        }

        _meter.Begin();
    }
}
