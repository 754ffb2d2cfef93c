using Cluster.Contracts.V1;
using Google.Protobuf;
using Grpc.Core;
using KuboRpc;

namespace Cluster.IpfsUploads;

/// <summary>Passes a stream of blocks to the connector, which alone opens the files of blocks. It fails if that restarts.</summary>
internal sealed class ForwardedUpload(Connector.ConnectorClient connector, TimeProvider timeProvider)
{
    // Smaller blocks share a message. A block of the default size is not copied for its own.
    private const int SharedMessageBytes = 128 << 10;

    private const string LostConnector = "the connector service of the peer has stopped or restarted during the upload: repeat the upload";

    /// <summary>Returns the number of blocks when the connector has stored and pinned them.</summary>
    /// <exception cref="RpcException">The connector or the IPFS daemon failed.</exception>
    public async Task<long> SendAsync(IAsyncEnumerable<KuboBlock> blocks, Func<UploadEnd?> getEnd, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var call = connector.PutBlocks(cancellationToken: ended.Token);
        var reading = ReadAsync(call.ResponseStream, ended);
        try
        {
            var sent = await WriteAsync(call.RequestStream, blocks, getEnd, ended.Token);
            var stored = await reading;
            return stored == sent ? stored : throw new RpcException(new Status(StatusCode.Unavailable, "the connector ended the upload"));
        }
        catch (Exception error) when (error is OperationCanceledException or RpcException && ended.IsCancellationRequested)
        {
            // The response has ended the wait for a block, and has the reason.
            cancellationToken.ThrowIfCancellationRequested();
            await reading;
            throw;
        }
        finally
        {
            // Only a complete upload may close its stream, because the connector would pin a part as if it were the whole.
            await ended.CancelAsync();
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task<long> ReadAsync(IAsyncStreamReader<PutBlocksResponse> responses, CancellationTokenSource ended)
    {
        try
        {
            long stored = 0;
            while (await responses.MoveNext(CancellationToken.None))
                stored += responses.Current.Written;
            return stored;
        }
        catch (RpcException error)
        {
            await ended.CancelAsync();

            // An error that the connector has sent has no exception behind it.
            if (error.Status.DebugException is not (null or OperationCanceledException))
                throw new RpcException(new Status(StatusCode.Unavailable, LostConnector, error));
            throw;
        }
    }

    /// <summary>Returns false if the call has ended, whose response then has the reason.</summary>
    /// <remarks>A write that waits for its window can outlive the call's response, and cancelling an ended call does not end it.</remarks>
    private static async Task<bool> TrySendAsync(Func<Task> send, CancellationToken cancellationToken)
    {
        try
        {
            await send().WaitAsync(cancellationToken);
            return true;
        }
        catch (Exception error) when (error is RpcException or InvalidOperationException or IOException)
        {
            return false;
        }
    }

    private static Block ToMessage(KuboBlock block) =>
        new() { Cid = UnsafeByteOperations.UnsafeWrap(block.Cid.Memory), Data = UnsafeByteOperations.UnsafeWrap(block.Data) };

    /// <summary>Returns the number of blocks, or null if the call has ended before the last one.</summary>
    private async Task<long?> WriteAsync(
        IClientStreamWriter<PutBlocksRequest> requests, IAsyncEnumerable<KuboBlock> blocks, Func<UploadEnd?> getEnd,
        CancellationToken cancellationToken)
    {
        long sent = 0;
        await foreach (var batch in BlockBatches.ReadAsync(blocks, SharedMessageBytes, isAlone: null, timeProvider, cancellationToken))
        {
            sent += batch.Count;
            var request = new PutBlocksRequest { Blocks = { batch.Select(ToMessage) } };
            if (!await TrySendAsync(() => requests.WriteAsync(request, CancellationToken.None), cancellationToken))
                return null;
        }

        var last = new PutBlocksRequest { End = getEnd() };
        var isSent = await TrySendAsync(() => requests.WriteAsync(last, CancellationToken.None), cancellationToken);
        return isSent && await TrySendAsync(requests.CompleteAsync, cancellationToken) ? sent : null;
    }
}
