using Cluster.Consensus.Undo;
using Cluster.Contracts.V1;
using Grpc.Core;

namespace Cluster.Consensus.Released;

/// <summary>The released contract <c>UndoService</c>. The REST API still calls <c>ListRemoved</c>.</summary>
internal sealed class UndoAdapter(UndoRequests undo) : UndoService.UndoServiceBase
{
    public override async Task ListRemoved(
        RemovedSelection request, IServerStreamWriter<RemovedPins> responseStream, ServerCallContext context)
    {
        await foreach (var page in undo.ListAsync(request, context.CancellationToken))
            await responseStream.WriteAsync(page, context.CancellationToken);
    }

    public override async Task Restore(RemovedSelection request, IServerStreamWriter<RemovedPins> responseStream, ServerCallContext context)
    {
        await foreach (var page in undo.RestoreAsync(context.GetScope(), request, context.CancellationToken))
            await responseStream.WriteAsync(page, context.CancellationToken);
    }

    public override Task<PurgeResponse> Purge(PurgeRequest request, ServerCallContext context) =>
        undo.PurgeAsync(request, context.CancellationToken);
}
