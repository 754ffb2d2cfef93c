using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.History;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Undo;

/// <summary>The contract <c>UndoService</c>.</summary>
public sealed class UndoApiService(
    IConsensus consensus, RemovedPinReader reader, PinRestorer restorer, PinPurger purger, Func<RestoreConfirmer> createConfirmer,
    ILoggerFactory loggers) : V1.UndoService.UndoServiceBase
{
    private readonly ILogger _logger = loggers.CreateLogger("cluster");

    /// <inheritdoc/>
    public override async Task ListRemoved(
        V1.RemovedSelection request, IServerStreamWriter<V1.RemovedPins> responseStream, ServerCallContext context)
    {
        await consensus.SynchronizeAsync(context.CancellationToken);
        var pages = request.HasCid ? [[reader.Get(request.Cid.ToCid())]] : ListPages(request);
        foreach (var page in pages)
            await SendAsync(responseStream, page, string.Empty, [], context.CancellationToken);
    }

    /// <inheritdoc/>
    public override async Task Restore(
        V1.RemovedSelection request, IServerStreamWriter<V1.RemovedPins> responseStream, ServerCallContext context)
    {
        var (cancellationToken, confirmer) = (context.CancellationToken, createConfirmer());
        await consensus.SynchronizeAsync(cancellationToken);
        if (request.HasCid)
        {
            await ReportAsync(await restorer.RestoreAsync(context.GetScope(), request.Cid.ToCid(), cancellationToken));
            return;
        }

        await foreach (var (restored, skipped) in restorer.RestoreAsync(context.GetScope(), GetMaxAge(request), cancellationToken))
        {
            await ReportAsync(restored);
            foreach (var pins in skipped)
                await SendAsync(responseStream, pins, pins.Key, [], cancellationToken);
        }

        async Task ReportAsync(IReadOnlyList<RemovedPin> pins)
        {
            foreach (var (pin, _) in pins)
                UndoLog.Restored(_logger, pin.Cid);
            var unconfirmed = await confirmer.FindUnconfirmedAsync([.. pins.Select(removed => removed.Pin)], cancellationToken);
            await SendAsync(responseStream, pins, string.Empty, unconfirmed, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public override async Task<V1.PurgeResponse> Purge(V1.PurgeRequest request, ServerCallContext context)
    {
        var cid = request.Cid.ToCid();
        await consensus.SynchronizeAsync(context.CancellationToken);
        UndoLog.Purging(_logger, cid);
        return await purger.PurgeAsync(cid, context.CancellationToken);
    }

    private IEnumerable<IReadOnlyList<RemovedPin>> ListPages(V1.RemovedSelection request)
    {
        var maxAge = request.HasSinceNanos ? GetMaxAge(request) : TimeSpan.MaxValue;
        (DateTimeOffset, Ipld.Cid)? after = request.AfterTime is { } time ? (time.ToDateTimeOffset(), request.AfterCid.ToCid()) : null;
        return request.NewestFirst ? consensus.State.History.ListNewest(maxAge, after) : consensus.State.History.List(maxAge, after);
    }

    private static TimeSpan GetMaxAge(V1.RemovedSelection request) => request.SinceNanos > 0
        ? new GoDuration(request.SinceNanos).ToTimeSpan()
        : throw new ClusterException(ClusterErrorKind.InvalidArgument, "give a CID, or a positive duration for 'since'");

    private static async Task SendAsync(
        IServerStreamWriter<V1.RemovedPins> stream, IEnumerable<RemovedPin> pins, string skipped, HashSet<Ipld.Cid> unconfirmed,
        CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var items = pins.Select(removed => new V1.RemovedPins.Types.Item
        {
            Pin = removed.Pin.ToMessage(),
            RemovedAt = removed.RemovedAt.ToMessage(),
            Skipped = skipped,
            Unconfirmed = unconfirmed.Contains(removed.Pin.Cid),
        });
        foreach (var chunk in MessagePages.Split(items))
            await stream.WriteAsync(new V1.RemovedPins { Items = { chunk } }, cancellationToken);
    }
}
