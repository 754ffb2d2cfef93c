using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Hosting.PublicApi;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Microsoft.Extensions.Logging;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Gateway.PublicApi.Backup;

/// <summary>The handlers of the methods of <see cref="BackupService"/> that carry blocks.</summary>
internal sealed class BackupApi(ServiceClients peer, ILogger logger) : BackupService.BackupServiceBase
{
    /// <summary>Small pins that are restored at the same time share their imports and their commits.</summary>
    private const int MaxConcurrentPins = 64;

    /// <summary>The bytes of the pins that have been received and are still being stored.</summary>
    private const int MaxPendingBytes = 8 << 20;

    private readonly BackupService.BackupServiceClient _backups = new(peer.Consensus.Intercept(new PooledBlocks()));
    private readonly V1.RestoreService.RestoreServiceClient _restores = new(peer.Consensus);

    public ApiService Service => new(BackupService.Descriptor, binder => BackupService.BindService(binder, this));

    public override async Task ReadBlocks(
        ReadBlocksRequest request, IServerStreamWriter<ReadBlocksResponse> responseStream, ServerCallContext context)
    {
        await context.GetRequest().BeginUploadAsync();
        await foreach (var part in peer.ReadAsync(_backups.ReadBlocks, request, context.CancellationToken))
        {
            await responseStream.WriteAsync(part, context.CancellationToken);
            PooledBlocks.Release(part.Blocks);
        }
    }

    public override async Task<RestoreContentResponse> RestoreContent(
        IAsyncStreamReader<RestoreContentRequest> requestStream, ServerCallContext context)
    {
        using var open = peer.OpenUploads.BeginRequest(peer.Time);
        await context.GetRequest().BeginUploadAsync();
        if (!await requestStream.MoveNext(context.CancellationToken))
            return new();
        var options = requestStream.Current.Options ?? new();
        IEnumerable<RestoreResult> results = options.ValidateOnly
            ? await ValidateAsync(requestStream, options, context.CancellationToken)
            : await RestoreAsync(requestStream, options, context.CancellationToken);
        return new() { Results = { results } };
    }

    private static void ThrowIfTooMany(int pins)
    {
        if (pins >= BackupLimits.MaxItems)
            throw ApiStatus.InvalidArgument("lines", $"a call restores at most {BackupLimits.MaxItems} pins", ErrorCause.RequestTooLarge);
    }

    private async Task<List<RestoreResult>> ValidateAsync(
        IAsyncStreamReader<RestoreContentRequest> requests, RestoreOptions options, CancellationToken cancellationToken)
    {
        var (results, batch, bytes) = (new List<RestoreResult>(), new V1.PlanRestoreRequest { Options = options }, 0);
        do
        {
            if (requests.Current.Lines.IsEmpty)
                continue;
            ThrowIfTooMany(results.Count + batch.Items.Count);
            batch.Items.Add(new V1.PlanRestoreRequest.Types.Item { Lines = requests.Current.Lines });
            if ((bytes += requests.Current.Lines.Length) >= MessagePages.MaxBytes)
                await PlanAsync();
        }
        while (await requests.MoveNext(cancellationToken));

        await PlanAsync();
        return results;

        async Task PlanAsync()
        {
            var planned = await peer.SendLongAsync(_restores.PlanRestoreAsync, batch, cancellationToken);
            results.AddRange(planned.Items.Select(static item => item.Result));
            batch.Items.Clear();
            bytes = 0;
        }
    }

    /// <summary>Receives one pin after the other. Each finishes in the background while the next ones arrive.</summary>
    private async Task<RestoreResult[]> RestoreAsync(
        IAsyncStreamReader<RestoreContentRequest> requests, RestoreOptions options, CancellationToken cancellationToken)
    {
        var results = new List<Task<RestoreResult>>();
        var pending = new Queue<(Task Result, long Bytes)>();
        PinUpload? current = null;
        try
        {
            do
            {
                var request = requests.Current;
                if (!request.Lines.IsEmpty)
                {
                    await FinishCurrentAsync();
                    ThrowIfTooMany(results.Count);
                    current = new PinUpload(peer, _restores, options, request.Lines, logger);
                }

                if (current is not null)
                    await current.AddAsync(request, cancellationToken);
                else if (request.Blocks.Count > 0)
                    throw ApiStatus.InvalidArgument("blocks", "they must follow the lines of their pin");
            }
            while (await requests.MoveNext(cancellationToken));

            await FinishCurrentAsync();
            return await Task.WhenAll(results);
        }
        finally
        {
            // A pin whose request has broken off may lack blocks, so it is given up. Those that have arrived whole go on.
            if (current is not null)
                await current.DisposeAsync();
            await Task.WhenAll((IEnumerable<Task>)results).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task FinishCurrentAsync()
        {
            if (current is not { } whole)
                return;
            current = null;
            results.Add(whole.FinishAsync(cancellationToken));
            pending.Enqueue((results[^1], Math.Min(whole.Bytes, MaxPendingBytes / 2)));
            while (pending.Count >= MaxConcurrentPins || pending.Sum(static each => each.Bytes) > MaxPendingBytes)
                await pending.Dequeue().Result;
        }
    }
}
