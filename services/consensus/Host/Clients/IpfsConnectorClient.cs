using Cluster.Contracts;
using Cluster.Hosting.Clients;
using Cluster.IpfsUploads;
using Google.Protobuf;
using Grpc.Core;
using Ipld;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Clients;

/// <summary>This peer's daemon, through its connector.</summary>
/// <param name="invoker">Channel to the connector.</param>
/// <param name="daemon">The way past it for blocks, if there is one.</param>
public sealed class IpfsConnectorClient(CallInvoker invoker, LocalIpfsDaemon? daemon = null) : IIpfsConnector
{
    private readonly DirectBlockUpload? _direct = daemon is null ? null : new DirectBlockUpload(daemon);
    private readonly V1.Connector.ConnectorClient _client = new(invoker);

    /// <summary>Timeout for the id. The description of this peer contains it, and must not wait for an IPFS daemon that hangs.</summary>
    public static readonly TimeSpan IdTimeout = TimeSpan.FromSeconds(5);

    /// <inheritdoc/>
    public async ValueTask<V1.IpfsId> IdAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await _client.IdAsync(new V1.ConnectorIdRequest(), deadline: DateTime.UtcNow + IdTimeout, cancellationToken: cancellationToken);
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.DeadlineExceeded && !cancellationToken.IsCancellationRequested)
        {
            return new V1.IpfsId { Error = $"the IPFS daemon did not answer for {IdTimeout.TotalSeconds} s" };
        }
        catch (RpcException e)
        {
            // A stopping connector cancels its calls too; only the caller's token means cancellation.
            cancellationToken.ThrowIfCancellationRequested();
            return new V1.IpfsId { Error = GrpcErrors.ToCluster(e, "connector").Message };
        }
    }

    /// <inheritdoc/>
    public async ValueTask<Cid> ResolveAsync(string path, CancellationToken cancellationToken)
    {
        var response = await AskAsync(() => _client.ResolveAsync(new V1.ResolveRequest { Path = path }, cancellationToken: cancellationToken));
        return Cid.TryFromBytes(response.Cid.Span, out var cid, out var error)
            ? cid
            : throw new ClusterException(ClusterErrorKind.Internal, $"the daemon resolved {path} to something else than a CID: {error}");
    }

    /// <inheritdoc/>
    public async ValueTask<ReadOnlyMemory<byte>> GetBlockAsync(Cid cid, CancellationToken cancellationToken)
    {
        var request = new V1.GetBlockRequest { Cid = cid.ToByteString() };
        return (await AskAsync(() => _client.GetBlockAsync(request, cancellationToken: cancellationToken))).Data.Memory;
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<V1.RepoGcKey>> RepoGcAsync(CancellationToken cancellationToken)
    {
        var keys = new List<V1.RepoGcKey>();
        using var call = _client.RepoGc(new V1.Empty(), cancellationToken: cancellationToken);
        try
        {
            while (await call.ResponseStream.MoveNext(cancellationToken))
                keys.AddRange(call.ResponseStream.Current.Keys);
        }
        catch (RpcException e)
        {
            throw GrpcErrors.ToCluster(e, "connector");
        }

        return keys;
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<string>> SwarmPeersAsync(CancellationToken cancellationToken) =>
        (await AskAsync(() => _client.SwarmPeersAsync(new V1.Empty(), cancellationToken: cancellationToken))).Peers;

    /// <inheritdoc/>
    public ValueTask<V1.RepoStatResponse> RepoStatAsync(CancellationToken cancellationToken) =>
        AskAsync(() => _client.RepoStatAsync(new V1.Empty(), cancellationToken: cancellationToken));

    /// <inheritdoc/>
    public async Task AbortUploadAsync(ByteString uploadId, CancellationToken cancellationToken) =>
        await AskAsync(() => _client.AbortUploadAsync(new V1.AbortUploadRequest { UploadId = uploadId }, cancellationToken: cancellationToken));

    /// <inheritdoc/>
    public async Task<bool> PutBlocksAsync(
        IAsyncEnumerable<IReadOnlyList<V1.Block>> blocks, Func<V1.UploadEnd?> getEnd, Action<long> written, CancellationToken cancellationToken)
    {
        if (_direct is not null && await _direct.TryPutAsync(blocks, getEnd, written, cancellationToken))
            return getEnd() is not null;
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        using var call = _client.PutBlocks(cancellationToken: ending.Token);
        long sent = 0, taken = 0;
        var endedByConnector = false;
        var pinned = false;
        var reading = ReadAsync();
        try
        {
            await foreach (var bunch in blocks.WithCancellation(ending.Token))
            {
                var request = new V1.PutBlocksRequest();
                request.Blocks.Add(bunch);
                sent += bunch.Count;

                // A write that waits for its window can outlive the call's response.
                await call.RequestStream.WriteAsync(request, ending.Token).WaitAsync(ending.Token);
            }

            if (getEnd() is { } end)
                await call.RequestStream.WriteAsync(new V1.PutBlocksRequest { End = end }, ending.Token).WaitAsync(ending.Token);
            await call.RequestStream.CompleteAsync();
            await reading;
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException or IOException)
        {
            // The response contains the reason.
            if (e is RpcException)
                ending.CancelAfter(ServiceChannels.ResponseTimeout);
            else
                await ending.CancelAsync();
            var answer = await reading.ContinueWith(static t => t.Exception?.InnerException, TaskScheduler.Default);
            cancellationToken.ThrowIfCancellationRequested();
            if ((answer ?? e) is RpcException { StatusCode: not StatusCode.Cancelled } failure)
                throw GrpcErrors.ToCluster(failure, "connector");

            // A stopping connector cancels its calls.
            if (endedByConnector && answer is RpcException stopped)
                throw new ClusterException(ClusterErrorKind.Unavailable, GrpcErrors.ToCluster(stopped, "connector").Message, stopped);
            throw;
        }
        finally
        {
            await ending.CancelAsync();

            // An error was handled above.
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (taken < sent)
            throw new ClusterException(ClusterErrorKind.Internal, $"IPFS stored {taken} of {sent} blocks");
        return pinned;

        async Task ReadAsync()
        {
            try
            {
                while (await call.ResponseStream.MoveNext(ending.Token))
                {
                    pinned |= call.ResponseStream.Current.Pinned;
                    taken += call.ResponseStream.Current.Written;
                    written(call.ResponseStream.Current.Written);
                }
            }
            catch when (!ending.IsCancellationRequested)
            {
                // Also when nothing is being written: the next block may be long in coming.
                endedByConnector = true;
                await ending.CancelAsync();
                throw;
            }
        }
    }

    private static async ValueTask<T> AskAsync<T>(Func<AsyncUnaryCall<T>> ask)
    {
        try
        {
            return await ask();
        }
        catch (RpcException e)
        {
            throw GrpcErrors.ToCluster(e, "connector");
        }
    }
}
