using System.Runtime.CompilerServices;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.IpfsUploads;
using Grpc.Core;
using KuboRpc;
using Step = Cluster.Contracts.V1.KeepUploadRequest.StepOneofCase;

namespace Cluster.Connector.Services;

// Calls with blocks go to the UploadImporter of this service. The others are the steps of an importer in another service.
public sealed partial class ConnectorService
{
    private readonly UploadImporter _importer = new(client, keeper, TimeProvider.System, stopping);

    /// <inheritdoc/>
    public override Task PutBlocks(
        IAsyncStreamReader<PutBlocksRequest> requestStream, IServerStreamWriter<PutBlocksResponse> responseStream,
        ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        UploadEnd? end = null;
        await client.WatchAsync(
            token => _importer.ImportAsync(ReadBlocksAsync(token), () => end, ReportAsync, token), TimeProvider.System, cancelled);
        if (end is not null)
            await responseStream.WriteAsync(new() { Pinned = true }, CancellationToken.None);
        return EmptyResponse;

        Task ReportAsync(long written) => responseStream.WriteAsync(new() { Written = (uint)written }, CancellationToken.None);

        async IAsyncEnumerable<KuboBlock> ReadBlocksAsync([EnumeratorCancellation] CancellationToken cancellationToken)
        {
            while (await ReadAsync(requestStream, cancellationToken) is { } request)
            {
                foreach (var block in request.Blocks)
                    yield return new KuboBlock(block.Cid.ToCid(), block.Data.Memory);
                end = request.End ?? end;
                ConnectorBinding.Release(request);
            }
        }
    });

    /// <inheritdoc/>
    public override Task KeepUpload(
        IAsyncStreamReader<KeepUploadRequest> requestStream, IServerStreamWriter<KeepUploadResponse> responseStream,
        ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        // A call that breaks removes no pin: the upload goes on without it.
        using var upload = await keeper.AdmitDirectAsync(cancelled);
        await responseStream.WriteAsync(new KeepUploadResponse(), CancellationToken.None);
        try
        {
            await foreach (var request in requestStream.ReadAllAsync(cancelled))
                await responseStream.WriteAsync(await RunStepAsync(upload, request, cancelled), CancellationToken.None);
        }
        catch (RpcException error) when (error.GetCause() == ErrorCause.PeerFull)
        {
            // This error ends both the upload and the call, so the importer cannot report its failure.
            await upload.FailAsync(fullDiskError: "");
            throw;
        }

        return EmptyResponse;
    });

    /// <inheritdoc/>
    public override Task<Empty> AbortUpload(AbortUploadRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        await pins.AbortAsync(request.UploadId, cancelled);
        return EmptyResponse;
    });

    /// <inheritdoc/>
    public override Task<Empty> HealUpload(HealUploadRequest request, ServerCallContext context) => CallAsync(context, async cancelled =>
    {
        await keeper.HealAsync(request, cancelled);
        return EmptyResponse;
    });

    /// <summary>Returns null at the end. A broken stream cancels the upload, or it would pass for an error of the IPFS daemon.</summary>
    private static async ValueTask<PutBlocksRequest?> ReadAsync(
        IAsyncStreamReader<PutBlocksRequest> requests, CancellationToken cancellationToken)
    {
        try
        {
            return await requests.MoveNext(cancellationToken) ? requests.Current : null;
        }
        catch (IOException error)
        {
            throw new OperationCanceledException("the sender has ended the upload", error);
        }
    }

    private static async Task<KeepUploadResponse> RunStepAsync(
        IAdmittedUpload upload, KeepUploadRequest request, CancellationToken cancellationToken)
    {
        var response = new KeepUploadResponse();
        switch (request.StepCase)
        {
            case Step.Claim:
                var granted = await upload.DeclareAsync(request.Claim, isNewContent: false, cancellationToken);
                response.Pins.Add(granted.Select(static pin => pin.ToByteString()));
                response.KnownRoots.Add(upload.KnownRoots.Select(static root => root.ToByteString()));
                break;
            case Step.Check:
                response.MustPause = request.Check.Idle
                    ? await upload.MustPauseWhileIdleAsync(cancellationToken)
                    : await upload.MustPauseAsync(request.Check.Last, cancellationToken);
                break;
            case Step.Pause:
                await upload.PauseAsync(cancellationToken);
                break;
            case Step.BeginRequest:
                await upload.BeginRequestAsync(cancellationToken);
                break;
            case Step.Stored:
                await upload.CompleteAsync(new(request.Stored.Blocks, (long)request.Stored.Bytes));
                break;
            case Step.Failed:
                await upload.FailAsync(request.FullDiskError, request.HasDaemonFailed);
                break;
        }

        return response;
    }

    private async ValueTask<ConnectorCallResult> StoreUploadAsync(PutBlocksRequest request, CancellationToken cancellationToken)
    {
        try
        {
            await _importer.ImportSmallAsync(request, cancellationToken);
            return new ConnectorCallResult { Done = EmptyResponse };
        }
        catch (KuboException error)
        {
            throw GrpcErrors.Rpc(error);
        }
    }
}
