using Cluster.Contracts.V1;
using Cluster.Hosting.Workers;
using Google.Protobuf;
using Grpc.Core;

namespace Cluster.Tracker.Space;

/// <summary>
/// Keeps the one fact on which garbage collection depends: whether the store has blocks that are older than this peer's records. Such
/// blocks may be the only copy of anything, so nothing is collected until an operator allows it or, after a first start, orders it.
/// Thread-safe.
/// </summary>
public sealed class UntrackedBlocks(
    PinTracker tracker, SpaceUseList spaceUses, StoreCounter counter, Connector.ConnectorClient connector, TimeProvider timeProvider,
    ILogger logger)
{
    private static readonly TimeSpan InspectionTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan OfferPollInterval = TimeSpan.FromMilliseconds(100);

    private Task _lastInspection = Task.CompletedTask;

    /// <summary>Set when the blocks may have to be offered.</summary>
    public Signal Changed { get; } = new();

    /// <summary>The reason why the last offer of the blocks has failed; null if it has not.</summary>
    public string? OfferError { get; set; }

    /// <summary>The origin of the store while it forbids collections; otherwise null.</summary>
    /// <remarks>
    /// A volunteer has no operator, and its IPFS daemon has nothing of its owner. It cannot write pins, so any pinset that it has is that
    /// of its cluster.
    /// </remarks>
    public StoreOrigin? KeptOrigin => spaceUses.Record.Origin is { HasOldBlocks: true } origin
        && !(tracker.IsVolunteer && tracker.Sequence.Current > 0 && GetRemainingRetention(origin) <= TimeSpan.Zero) ? origin : null;

    /// <inheritdoc cref="OriginRule.NeedsNoPermission"/>
    public bool NeedsNoPermission => OriginRule.NeedsNoPermission(spaceUses.Record, tracker.Settings);

    /// <summary>Old blocks may belong to removed content, so a minimum retention covers them from the time when they were found.</summary>
    public TimeSpan GetRemainingRetention(StoreOrigin origin) => tracker.Settings.MinRetention - spaceUses.GetAge(origin.FoundMs);

    /// <summary>Looks at the store if it is another one, or if the records are, and stores what it finds.</summary>
    /// <param name="epoch">The present epoch of the pinset; empty if the caller cannot wait for it.</param>
    /// <param name="cancellationToken">Cancels the request.</param>
    /// <exception cref="RpcException">The connector or the IPFS daemon is away.</exception>
    public async Task InspectAsync(ByteString epoch, CancellationToken cancellationToken)
    {
        // Inspections take turns, because a later one could see the blocks of pins that the first one has let begin.
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _lastInspection, ended.Task);
        try
        {
            CompareCounters();
            var knownId = OriginRule.GetKnownId(spaceUses.Record.Origin, tracker.Settings.BlockMarks, epoch);
            var store = await RequestAsync(knownId ?? string.Empty, cancellationToken);
            var isKnown = knownId is not null && (knownId.Length == 0 || knownId == store.IpfsId);
            var before = spaceUses.Record.Origin;
            spaceUses.Update(record =>
            {
                record.Origin = isKnown ? record.Origin : CreateOrigin(hasOldBlocks: !store.IsEmpty, isFirst: record.Origin is null);
                record.Origin.IpfsId = store.IpfsId;
                record.Origin.Epoch = epoch.IsEmpty ? record.Origin.Epoch : epoch;
            });
            if (!isKnown && !store.IsEmpty)
                SpaceLog.OldBlocksFound(logger);
            if (!isKnown || before.Epoch != spaceUses.Record.Origin.Epoch)
                Changed.Set();
        }
        finally
        {
            ended.SetResult();
        }
    }

    /// <summary>Inspects the store if the IPFS daemon answers. Otherwise that is left to its return, or to the next collection.</summary>
    public async Task TryInspectAsync(CancellationToken cancellationToken)
    {
        try
        {
            await InspectAsync(ByteString.Empty, cancellationToken);
        }
        catch (RpcException error) when (!cancellationToken.IsCancellationRequested)
        {
            SpaceLog.OfferFailed(logger, error.Status.Detail);
        }
    }

    /// <inheritdoc cref="OriginRule.CompleteUpgrade"/>
    public void CompleteUpgrade(PinsetSource source)
    {
        if (spaceUses.Record.Origin is not { IsProvisional: true })
            return;
        spaceUses.Update(record => OriginRule.CompleteUpgrade(record.Origin, source));
        Changed.Set();
    }

    /// <summary>Remembers a first start, because the IPFS daemon may answer only after the next one.</summary>
    public void NoteStart(StateInfoResponse pinset)
    {
        if (pinset.IsFirstStart && spaceUses.Record.FirstEpoch.IsEmpty)
            spaceUses.Update(record => record.FirstEpoch = pinset.Epoch);
    }

    /// <summary>Makes the last offer for a collection that an operator has ordered, if that needs no permission.</summary>
    /// <param name="pinset">The pinset after it has caught up.</param>
    /// <param name="cancellationToken">Ends the wait, but not the offer.</param>
    public async Task OrderAsync(StateInfoResponse pinset, CancellationToken cancellationToken)
    {
        NoteStart(pinset);
        await InspectAsync(pinset.Epoch, cancellationToken);
        if (!NeedsNoPermission || KeptOrigin is not { AdmitsOrders: false, IsAllowed: false } origin)
            return;
        if (!origin.IsOrdered)
        {
            // A peer that names others may stand beside the surviving disk of a member, with the last copies of their pins.
            if (pinset is { Source: not PinsetSource.Cluster, StandsAlone: false })
                return;
            spaceUses.Update(static record =>
            {
                record.Origin.IsOrdered = true;
                record.Origin.OfferAfter = ByteString.Empty;
            });
        }

        OfferError = null;
        Changed.Set();
        while (KeptOrigin is { IsOrdered: true, AdmitsOrders: false } && OfferError is null)
            await Task.Delay(OfferPollInterval, timeProvider, cancellationToken);
    }

    /// <summary>Notes that the old blocks have kept a collection from running.</summary>
    public void OnRefused() => spaceUses.Update(static record => record.Origin.HasRefused = true);

    /// <summary>Notes an operator's permission. It takes effect when the blocks have been offered once more.</summary>
    /// <param name="isPinsetComplete">Whether another peer has sent the pinset, or the operator vouches for it.</param>
    /// <returns>The reason for a refusal; null if there is none.</returns>
    public string? Allow(bool isPinsetComplete)
    {
        if (KeptOrigin is not { IsAllowed: false } origin)
            return null;
        if (GetRemainingRetention(origin) is { Ticks: > 0 } remaining)
        {
            return "this peer keeps its untracked blocks until it has run for its replicas.min_retention, because they may belong to "
                + FormattableString.Invariant($"removed content. Repeat the command in {Math.Ceiling(remaining.TotalHours)}h of uptime");
        }

        if (tracker.IsVolunteer)
            return "this peer is a volunteer, which collects garbage as soon as it has the pinset";
        if (!isPinsetComplete)
        {
            return "this peer may not know the pins that need its untracked blocks: its pinset is empty, or no other peer has sent all "
                + "of it since the start. Start another peer, or start this one with an invite of its cluster. If \"pin ls\" on this peer "
                + "shows all that you need, as on a single peer, repeat the command with --force";
        }

        spaceUses.Update(static record =>
        {
            record.Origin.IsAllowed = true;
            record.Origin.OfferAfter = ByteString.Empty;
        });
        Changed.Set();
        return null;
    }

    private void CompareCounters()
    {
        try
        {
            counter.Compare();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            var detail = $"this peer cannot tell whether a disk is from a snapshot: {error.Message.TrimEnd('.')}. Check that disk";
            throw new RpcException(new Status(StatusCode.FailedPrecondition, detail));
        }
    }

    private StoreOrigin CreateOrigin(bool hasOldBlocks, bool isFirst) => new()
    {
        IsFirst = isFirst,
        Marks = tracker.Settings.BlockMarks,
        HasOldBlocks = hasOldBlocks,
        FoundMs = spaceUses.Now,
        FoundTime = timeProvider.GetUtcNow().ToUnixTimeSeconds(),
    };

    private async Task<InspectStoreResponse> RequestAsync(string knownId, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(InspectionTimeout, timeProvider, cancellationToken);
        try
        {
            return await connector.InspectStoreAsync(new() { KnownIpfsId = knownId }, cancellationToken: deadline.Token);
        }
        catch (Exception error) when (error is RpcException or OperationCanceledException && deadline.HasExpired)
        {
            throw new RpcException(new Status(StatusCode.Unavailable, "the IPFS daemon has not listed its blocks in time"));
        }
    }
}
