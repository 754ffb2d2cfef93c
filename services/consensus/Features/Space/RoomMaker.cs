using Cluster.Contracts;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Stores;
using Cluster.Hosting.Workers;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Space;

/// <summary>The calls to the tracker and the connector by which a peer makes room and hands it to what is waiting. Thread-safe.</summary>
public sealed class RoomMaker(
    V1.Tracker.TrackerClient tracker,
    V1.GraceService.GraceServiceClient grace,
    V1.SpaceService.SpaceServiceClient space,
    V1.Connector.ConnectorClient connector,
    TimeProvider timeProvider,
    ILogger logger)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Returns whether the IPFS daemon has blocks that are older than this peer's records, which forbids collections.</summary>
    public async Task<bool> HasOldBlocksAsync(CancellationToken cancellationToken) =>
        (await ReadQueueAsync(cancellationToken)).Holds.Any(static use => use.Reason == SpareReason.OldBlocks);

    /// <summary>Returns the running time since the last collection, which includes that of earlier runs.</summary>
    public async Task<TimeSpan> GetTimeSinceCollectionAsync(CancellationToken cancellationToken) =>
        TimeSpan.FromSeconds(uint.CreateSaturating((await ReadQueueAsync(cancellationToken)).SecondsSinceCollection));

    /// <summary>Returns whether a routine collection must wait, because the IPFS daemon collects or has done so too recently.</summary>
    public async Task<bool> IsRestingAsync(CancellationToken cancellationToken) =>
        (await ReadQueueAsync(cancellationToken)).IpfsCollections is { } collections
        && (collections.HasRunningSeconds || CollectionRest.GetRemaining(collections) > TimeSpan.Zero);

    /// <summary>Records in the list of what holds space why a needed collection waits. An empty text says that none does.</summary>
    public async Task NoteObstacleAsync(string obstacle, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        await space.NoteCollectionAsync(new() { Obstacle = obstacle }, cancellationToken: deadline.Token);
    }

    /// <summary>Returns whether the tracker has unpins to make or to complete.</summary>
    public async Task<bool> HasQueuedUnpinsAsync(CancellationToken cancellationToken) =>
        await ReadQueueAsync(cancellationToken) is var queue && queue.UnpinQueued + queue.Unpinning > 0;

    /// <summary>Returns the size of the content that is in its grace, as far as the peer could have a use for it.</summary>
    public async Task<long> MeasureRemovedAsync(RepoSpace space, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        var enough = GraceRule.GetBytesToFree(space, removedBytes: space.Size);
        var request = new V1.MeasureGraceRequest { EnoughBytes = (ulong)enough, RepoSize = (ulong)space.Size };
        return long.CreateSaturating((await grace.MeasureGraceAsync(request, cancellationToken: deadline.Token)).Bytes);
    }

    /// <summary>Gives up so many bytes of removed content, and returns the number of items and the sum of their sizes.</summary>
    /// <param name="space">The current space.</param>
    /// <param name="bytes">The bytes to give up.</param>
    /// <param name="neededBytes">The part of them that the peer lacks. The rest allows for shared blocks.</param>
    /// <param name="hasUsers">Whether any user has a quota of bytes.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public async Task<(long Count, long Bytes)> EndGraceAsync(
        RepoSpace space, long bytes, long neededBytes, bool hasUsers, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        var request = new V1.EndOldestGraceRequest
        {
            Bytes = (ulong)bytes,
            RepoSize = (ulong)space.Size,
            HasUsers = hasUsers,
            NeededBytes = (ulong)neededBytes,
        };
        var response = await grace.EndOldestGraceAsync(request, cancellationToken: deadline.Token);
        if (response.Ended > 0)
            SpaceLog.GraceEnded(logger, space.Room, response.Ended);
        return (long.CreateSaturating(response.Ended), long.CreateSaturating(response.Bytes));
    }

    /// <summary>Starts the waiting pins that fit now. By the tracker's next attempt, other content could have taken their room.</summary>
    public async Task RetryPinsThatFitAsync(RepoSpace space, CancellationToken cancellationToken)
    {
        foreach (var pin in space.GetPinsThatFit(space.Room))
        {
            using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
            await tracker.RecoverAsync(new V1.TrackerRecoverRequest { Cid = pin.Cid.ToByteString() }, cancellationToken: deadline.Token);
        }
    }

    /// <summary>Fails the uploads that wait for room.</summary>
    public async Task RejectWaitingUploadsAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        await connector.RejectWaitingUploadsAsync(new V1.Empty(), cancellationToken: deadline.Token);
    }

    private async Task<V1.QueueSizeResponse> ReadQueueAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        return await tracker.QueueSizeAsync(new V1.Empty(), cancellationToken: deadline.Token);
    }
}
