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
/// Sends blocks directly to the local IPFS daemon, as one CAR file. The connector is not between them: each byte would be copied and framed twice more.
/// </summary>
internal sealed class ImportStream(LocalIpfsDaemon daemon, ByteString localPeer, TimeProvider timeProvider) : BlockDestination([localPeer])
{
    // Enough to hash while others are sent, and few enough to stay in the processor's caches: a block has 256 KiB by default.
    private const int MaxQueuedBlocks = 4;

    private readonly Channel<SharedBlock> _blocks = Channel.CreateBounded<SharedBlock>(
        new BoundedChannelOptions(MaxQueuedBlocks) { FullMode = BoundedChannelFullMode.Wait, SingleReader = false, SingleWriter = true });

    private readonly DestinationMeter _meter = new(timeProvider);
    private UploadEnd? _end;

    /// <inheritdoc/>
    public override async ValueTask PutAsync(SharedBlock block, CancellationToken cancellationToken)
    {
        bool queued = false;
        try
        {
            await _blocks.Writer.WriteAsync(block, cancellationToken);
            queued = true;
        }
        catch (ChannelClosedException)
        {
            // The import has failed, and the reason is recorded.
        }
        finally
        {
            if (!queued) block.Release();
        }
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
    protected override ValueTask CompleteAsync(UploadEnd end, CancellationToken cancellationToken)
    {
        _end = end;
        _blocks.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    protected override DestinationProgress GetProgress(ByteString peer) => _meter.Read();

    /// <inheritdoc/>
    protected override void Close()
    {
        _meter.End();
        _blocks.Writer.TryComplete();
        while (_blocks.Reader.TryRead(out SharedBlock? block)) block.Release();
    }

    private async IAsyncEnumerable<KuboBlock> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        _meter.Rest();
        await foreach (SharedBlock block in _blocks.Reader.ReadAllAsync(cancellationToken))
        {
            try
            {
                _meter.Begin();
                yield return new KuboBlock(block.Cid, block.Data);
                _meter.Rest(block.Data.Length);
            }
            finally
            {
                block.Release();
            }
        }

        _meter.Begin();
    }
}
