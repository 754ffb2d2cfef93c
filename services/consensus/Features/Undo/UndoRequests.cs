using System.Runtime.CompilerServices;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using Cluster.Pinset.History;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Undo;

/// <summary>Erases what other records tell of a CID that all peers have purged.</summary>
public delegate Task PurgeRecorder(Ipld.Cid root, CancellationToken cancellationToken);

/// <summary>Lists, restores and purges removed pins for clients.</summary>
public sealed class UndoRequests(
    IConsensus consensus, RemovedPinReader reader, PinRestorer restorer, PinPurger purger, Func<RestoreConfirmer> createConfirmer,
    PurgeRecorder recordPurge, ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("cluster");

    public async IAsyncEnumerable<V1.RemovedPins> ListAsync(
        V1.RemovedSelection request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await consensus.SynchronizeAsync(cancellationToken);
        var pages = request.HasCid ? [[reader.Get(request.Cid.ToCid())]] : ListPages(request);
        foreach (var message in pages.SelectMany(page => ToMessages(page, string.Empty, [], cancellationToken)))
            yield return message;
    }

    public async IAsyncEnumerable<V1.RemovedPins> RestoreAsync(
        PinScope scope, V1.RemovedSelection request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var confirmer = createConfirmer();
        await consensus.SynchronizeAsync(cancellationToken);
        if (request.HasCid)
        {
            foreach (var message in await ReportAsync(await restorer.RestoreAsync(scope, request.Cid.ToCid(), cancellationToken)))
                yield return message;
            yield break;
        }

        await foreach (var (restored, skipped) in restorer.RestoreAsync(scope, GetMaxAge(request), cancellationToken))
        {
            var reports = await ReportAsync(restored);
            foreach (var message in reports.Concat(skipped.SelectMany(pins => ToMessages(pins, pins.Key, [], cancellationToken))))
                yield return message;
        }

        async Task<IEnumerable<V1.RemovedPins>> ReportAsync(IReadOnlyList<RemovedPin> pins)
        {
            foreach (var (pin, _) in pins)
                UndoLog.Restored(_logger, pin.Cid);
            var unconfirmed = await confirmer.FindUnconfirmedAsync([.. pins.Select(removed => removed.Pin)], cancellationToken);
            return ToMessages(pins, string.Empty, unconfirmed, cancellationToken);
        }
    }

    public async Task<V1.PurgeResponse> PurgeAsync(V1.PurgeRequest request, CancellationToken cancellationToken)
    {
        var cid = request.Cid.ToCid();
        await consensus.SynchronizeAsync(cancellationToken);
        UndoLog.Purging(_logger, cid);
        var response = await purger.PurgeAsync(cid, cancellationToken);
        if (response.Items.All(static item => item.Result.Error.Length == 0))
            await recordPurge(cid, cancellationToken);
        return response;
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

    private static IEnumerable<V1.RemovedPins> ToMessages(
        IEnumerable<RemovedPin> pins, string skipped, HashSet<Ipld.Cid> unconfirmed, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var items = pins.Select(removed => new V1.RemovedPins.Types.Item
        {
            Pin = removed.Pin.ToMessage(),
            RemovedAt = removed.RemovedAt.ToMessage(),
            Skipped = skipped,
            Unconfirmed = unconfirmed.Contains(removed.Pin.Cid),
        });
        return MessagePages.Split(items).Select(static chunk => new V1.RemovedPins { Items = { chunk } });
    }
}
