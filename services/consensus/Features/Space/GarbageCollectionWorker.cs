using Cluster.Hosting.Workers;
using Grpc.Core;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Space;

/// <summary>Watches the space of the local IPFS daemon, and carries out what the <see cref="CollectionPlanner"/> decides.</summary>
public sealed class GarbageCollectionWorker(
    ClusterOptions options,
    CollectionTurn turn,
    V1.Connector.ConnectorClient connector,
    V1.Tracker.TrackerClient tracker,
    V1.GraceService.GraceServiceClient grace,
    TimeProvider timeProvider,
    Random random,
    ILogger logger) : IWorker
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ShortCheckInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    /// <summary>The connector first waits for open uploads. A long one must not keep the turn from the other peers.</summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(1);

    private readonly CollectionPlanner _planner = new(options.GcInterval);
    private readonly long _created = timeProvider.GetTimestamp();

    /// <inheritdoc/>
    public string Name => "garbage-collection";

    private TimeSpan Now => timeProvider.GetElapsedTime(_created);

    /// <inheritdoc/>
    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var space = await ReadSpaceAsync(cancellationToken);

        // The blocks of a queued pin may be stored here without a pin yet. Only a lack of space is worth the risk of deleting them.
        var isDue = _planner.IsCollectionDue(space, Now) && (space.IsShort || !await HasQueuedPinsAsync(cancellationToken));

        // The random pause separates peers that have claimed the turn at the same moment.
        if (isDue && !await turn.TryRunAsync(async () => space = await CollectAsync(space, cancellationToken), cancellationToken))
            return Pace.After((space.IsShort ? ShortCheckInterval : CheckInterval) * (0.5 + random.NextDouble()));

        if (_planner.GetGraceBytes(space, hasJustCollected: isDue) is > 0 and var bytes)
            await EndGraceAsync(space, bytes, cancellationToken);
        return Pace.After(space.IsShort ? ShortCheckInterval : CheckInterval);
    }

    private async Task<RepoSpace> ReadSpaceAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        var stat = await connector.RepoStatAsync(new V1.Empty(), cancellationToken: deadline.Token);
        return new RepoSpace(ToLong(stat.RepoSize), ToLong(stat.StorageMax), ToLong(stat.WantedBytes), ToLong(stat.Unpins));
    }

    private async Task<bool> HasQueuedPinsAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        var queue = await tracker.QueueSizeAsync(new V1.Empty(), cancellationToken: deadline.Token);
        return queue.PinQueued + queue.UnexpectedlyUnpinned > 0;
    }

    /// <returns>The space after the collection.</returns>
    private async Task<RepoSpace> CollectAsync(RepoSpace before, CancellationToken cancellationToken)
    {
        TimeSpan? began = null;
        try
        {
            // Once it has begun, the connector limits the collection by repogc_timeout.
            using var deadline = new Deadline(StartTimeout, timeProvider, cancellationToken);
            using var call = connector.RepoGc(new V1.Empty(), cancellationToken: deadline.Token);
            await WaitForStartAsync(call, deadline);
            began = Now;
            SpaceLog.Collecting(logger, before.Size, before.Max);
            var error = "";
            await foreach (var response in call.ResponseStream.ReadAllAsync(cancellationToken))
                error = error.Length > 0 ? error : response.Keys.FirstOrDefault(static key => key.Error.Length > 0)?.Error ?? "";
            if (error.Length > 0)
                throw new ClusterException(ClusterErrorKind.Internal, $"the IPFS daemon could not collect all garbage: {error}");

            var after = await ReadSpaceAsync(cancellationToken);
            _planner.OnCollected(before, after, Now - began.Value, Now);
            SpaceLog.Collected(logger, Math.Max(0, before.Size - after.Size), (Now - began.Value).TotalSeconds);
            return after;
        }
        catch
        {
            _planner.OnFailed(Now - (began ?? Now), Now);
            throw;
        }
    }

    private static async Task WaitForStartAsync(AsyncServerStreamingCall<V1.RepoGcResponse> call, Deadline deadline)
    {
        try
        {
            await call.ResponseHeadersAsync;
            deadline.Suspend();
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && deadline.HasExpired)
        {
            throw new ClusterException(ClusterErrorKind.Unavailable, "garbage collection is put off until a long upload has ended", error);
        }
    }

    private async Task EndGraceAsync(RepoSpace space, long bytes, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        var request = new V1.EndOldestGraceRequest { Bytes = (ulong)bytes, RepoSize = (ulong)space.Size };
        var response = await grace.EndOldestGraceAsync(request, cancellationToken: deadline.Token);
        _planner.OnGraceEnded(space, ToLong(response.Ended), ToLong(response.Bytes), Now);
        if (response.Ended > 0)
            SpaceLog.GraceEnded(logger, space.Room, response.Ended);
    }

    private static long ToLong(ulong number) => long.CreateSaturating(number);
}
