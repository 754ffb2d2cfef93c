using System.Runtime.CompilerServices;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
using PinResult = Cluster.Contracts.Api.V1.PinResult;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Undo;

/// <summary>Erases from other records the details of a CID that all peers have purged.</summary>
public delegate Task PurgeRecorder(Ipld.Cid root, CancellationToken cancellationToken);

/// <summary>Lists, restores and purges removed pins for clients.</summary>
internal sealed class UndoRequests(
    IConsensus consensus, PinRestorer restorer, PinPurger purger, Func<RestoreConfirmer> createConfirmer,
    PurgeRecorder recordPurge, ILoggerFactory loggers)
{
    private readonly ILogger _logger = loggers.CreateLogger("cluster");

    /// <summary>Lists what <see cref="RestoreAsync"/> would restore or skip for the same selection.</summary>
    /// <remarks>The caller synchronizes the pinset.</remarks>
    public IEnumerable<V1.RemovedPins.Types.Item> List(PinScope scope, V1.RemovedSelection request, CancellationToken cancellationToken)
    {
        if (request.HasCid)
            return [ToMessage(scope, restorer.Plans.Get(scope, request.Cid.ToCid()))];
        var maxAge = request.HasSinceNanos ? GetMaxAge(request) : TimeSpan.MaxValue;
        ((DateTimeOffset, Ipld.Cid), bool)? after =
            request.AfterTime is { } time ? ((time.ToDateTimeOffset(), request.AfterCid.ToCid()), request.AfterRequest) : null;
        var end = GetEnd(request);
        return restorer.Plans.List(scope, maxAge, after, request.NewestFirst, cancellationToken)
            .Where(each => each.RemovedAt <= end).Select(each => ToMessage(scope, each));
    }

    /// <summary>Returns a function that tells what the restore of a named CID would do.</summary>
    public async Task<Func<Ipld.Cid, PinResult>> BeginChecksAsync(PinScope scope, CancellationToken cancellationToken)
    {
        await consensus.SynchronizeAsync(cancellationToken);
        return cid =>
        {
            var plan = restorer.PlanRoot(scope, cid).Plan;
            return new() { DropsExpiry = plan.DropsExpiry, Owners = { ListOwners(scope, plan) } };
        };
    }

    public async IAsyncEnumerable<V1.RemovedPins> RestoreAsync(
        PinScope scope, V1.RemovedSelection request, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var confirmer = createConfirmer();
        await consensus.SynchronizeAsync(cancellationToken);
        if (request.HasCid)
        {
            foreach (var message in await ReportAsync(await restorer.RestoreAsync(scope, request.Cid.ToCid(), cancellationToken), []))
                yield return message;
            yield break;
        }

        await foreach (var (restored, skipped) in restorer.RestoreAsync(scope, GetMaxAge(request), GetEnd(request), cancellationToken))
        {
            foreach (var message in await ReportAsync(restored, skipped))
                yield return message;
        }

        async Task<IEnumerable<V1.RemovedPins>> ReportAsync(IReadOnlyList<Restoration> restored, IReadOnlyList<Restoration> skipped)
        {
            foreach (var (_, pin, _) in restored)
                UndoLog.Restored(_logger, pin.Cid);
            var unconfirmed = await confirmer.FindUnconfirmedAsync([.. restored.Select(each => each.Pin)], cancellationToken);
            var items = restored.Concat(skipped).Select(each => ToMessage(scope, each, unconfirmed.Contains(each.Pin.Cid)));
            return MessagePages.Split(items).Select(static chunk => new V1.RemovedPins { Items = { chunk } });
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

    private static TimeSpan GetMaxAge(V1.RemovedSelection request) => request.SinceNanos > 0
        ? new GoDuration(request.SinceNanos).ToTimeSpan()
        : throw new ClusterException(ClusterErrorKind.InvalidArgument, "give a CID, or a positive duration for 'since'");

    private static DateTimeOffset GetEnd(V1.RemovedSelection request) => request.EndTime?.ToDateTimeOffset() ?? DateTimeOffset.MaxValue;

    private static string[] ListOwners(PinScope scope, RestorePlan plan) =>
        scope.IsConfined ? [] : RestorePlanner.ListOwners(plan.Requests.Concat(plan.Waiting));

    private static V1.RemovedPins.Types.Item ToMessage(PinScope scope, Restoration removed, bool isUnconfirmed = false) => new()
    {
        Pin = removed.Pin.ToMessage(),
        RemovedAt = removed.RemovedAt.ToMessage(),
        Skipped = removed.Plan.Skipped ?? string.Empty,
        Unconfirmed = isUnconfirmed,
        OverQuota = removed.IsOverQuota,

        // Users must not learn what others keep.
        StillPinned = removed.IsStillPinned && !scope.IsConfined,
        Owners = { ListOwners(scope, removed.Plan) },
    };
}
