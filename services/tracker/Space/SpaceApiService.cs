using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Tracker.Space;

/// <summary>The contract <c>SpaceService</c>.</summary>
public sealed class SpaceApiService(
    SpaceUseList spaceUses, UntrackedBlocks untrackedBlocks, State.StateClient state, TimeProvider timeProvider)
    : SpaceService.SpaceServiceBase
{
    private const int MaxObstacleLength = 1000;

    /// <summary>The last offer of a small pinset ends within this time, so that a collection can follow the permission at once.</summary>
    private static readonly TimeSpan OfferTimeout = TimeSpan.FromSeconds(15);

    /// <summary>
    /// Limits the catching up together with the wait for the offer. Catching up takes 40 seconds if an older change is lost, and a call
    /// from another peer ends after 50.
    /// </summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(47);

    private static readonly TimeSpan OfferPollInterval = TimeSpan.FromMilliseconds(100);

    /// <inheritdoc/>
    public override async Task<Empty> RecordOrigin(Empty request, ServerCallContext context)
    {
        await untrackedBlocks.InspectAsync(ByteString.Empty, context.CancellationToken);
        return new();
    }

    /// <inheritdoc/>
    public override async Task<AllowCollectionsResponse> AllowCollections(AllowCollectionsRequest request, ServerCallContext context)
    {
        var called = timeProvider.GetTimestamp();
        if (spaceUses.Record.Origin is { IsProvisional: true } || untrackedBlocks.KeptOrigin is { IsAllowed: false })
        {
            var source = await CatchUpAsync(context.CancellationToken);
            untrackedBlocks.CompleteUpgrade(source);
            if (untrackedBlocks.Allow(isPinsetComplete: request.Force || source == PinsetSource.Cluster) is { } refusal)
                return new() { Error = refusal };
        }

        var began = timeProvider.GetTimestamp();
        var wait = TimeSpan.FromTicks(Math.Min(OfferTimeout.Ticks, (CallTimeout - timeProvider.GetElapsedTime(called)).Ticks));
        while (untrackedBlocks.KeptOrigin is not null && timeProvider.GetElapsedTime(began) < wait)
            await Task.Delay(OfferPollInterval, timeProvider, context.CancellationToken);
        return new() { Offering = untrackedBlocks.KeptOrigin is not null };
    }

    /// <inheritdoc/>
    public override Task<Empty> NoteCollection(NoteCollectionRequest request, ServerCallContext context)
    {
        spaceUses.NoteCollection(request.Succeeded, request.Obstacle[..Math.Min(request.Obstacle.Length, MaxObstacleLength)]);
        return Task.FromResult(new Empty());
    }

    /// <inheritdoc/>
    public override Task<NoteUploadsResponse> NoteUploads(NoteUploadsRequest request, ServerCallContext context) =>
        request.Uploads.All(static upload => Ipld.Cid.TryFromBytes(upload.Root.Span, out _, out _))
            ? Task.FromResult(spaceUses.NoteUploads(request.Uploads))
            : throw new RpcException(new Status(StatusCode.InvalidArgument, "the root of an upload is no CID"));

    private async Task<PinsetSource> CatchUpAsync(CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(CallTimeout, timeProvider, cancellationToken);
        try
        {
            return (await state.CatchUpAsync(new(), cancellationToken: deadline.Token)).Source;
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && deadline.HasExpired)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "this peer is still catching up with the pinset; try again later"));
        }
    }
}
