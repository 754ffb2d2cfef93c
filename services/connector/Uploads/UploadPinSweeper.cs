using Cluster.Contracts.V1;
using Cluster.Hosting.Clocks;
using KuboRpc;

namespace Cluster.Connector.Uploads;

/// <summary>Ends the entries of the journal: leaves a pin to the tracker, or removes it when nothing needs it. Thread-safe.</summary>
internal sealed class UploadPinSweeper(
    KuboClient client, UploadJournal journal, PinGate gate, IPinsetReader pinset, ClockGuard clock, TimeProvider timeProvider,
    ILogger logger)
{
    /// <summary>Time within which the record of an upload normally arrives.</summary>
    public static readonly TimeSpan RecordDelay = TimeSpan.FromMinutes(1);

    /// <summary>Time for which blocks are kept without a record.</summary>
    public static readonly TimeSpan OrphanTtl = TimeSpan.FromHours(1);

    /// <summary>Time in which a peer that was down receives the records that it has missed.</summary>
    public static readonly TimeSpan CatchUpDelay = TimeSpan.FromMinutes(10);

    private readonly long _started = timeProvider.GetTimestamp();

    /// <summary>Ends an entry, if its time has come.</summary>
    public async Task SweepAsync(UploadPin entry, CancellationToken cancellationToken)
    {
        var isDue = entry.IsAbandoned || timeProvider.GetUtcNow() - entry.Since >= RecordDelay;
        if (gate.IsHeld(entry.Pin))
            return;
        var record = entry.Root.IsDefined ? await pinset.GetAsync(entry.Root, cancellationToken) : null;

        // An add pins recursively, so this record is an older one.
        if (record is { MaxDepth: 0 } && entry.Pinning == UploadPinning.Roots && !IsWrittenSince(record, entry))
            record = null;
        if (!isDue && record is not { IsLocal: true })
            return;
        if (!entry.IsAnchor)
            await SweepRootAsync(entry, record, cancellationToken);
        else if (record is null)
            await SweepOrphanAsync(entry, cancellationToken);
        else
            await SweepAnchorAsync(entry, record, cancellationToken);
    }

    // Records have whole seconds. One of the same second belongs to the add, unless that has failed.
    private static bool IsWrittenSince(PinRecord record, UploadPin entry) =>
        record.WrittenSeconds >= entry.Since.ToUnixTimeSeconds() + (entry.IsAbandoned || record.MaxDepth == 0 ? 1 : 0);

    private async Task SweepRootAsync(UploadPin entry, PinRecord? record, CancellationToken cancellationToken)
    {
        using var removal = gate.BeginRemoval(entry.Pin);
        if (removal is null || journal.Get(entry.Pin, entry.Root) != entry)
            return;

        // The tracker looks for a pin at each write of a record. An upload gives its pin no name.
        var isTracked = record is not null && (record.IsLocal || IsWrittenSince(record, entry));
        if (!isTracked && !client.IsUnpinDisabled && await client.GetPinNameAsync(entry.Pin, direct: false, cancellationToken) is "")
        {
            if (!entry.IsAbandoned || record is not null)
                await AnchorAsync(entry, cancellationToken);
            await client.TryRemovePinAsync(entry.Pin, cancellationToken);
        }

        journal.Remove(entry.Pin, entry.Root);
    }

    /// <summary>Pins an anchor in place of a root: a user who pins the same CID by hand changes nothing that could be noticed.</summary>
    private async Task AnchorAsync(UploadPin entry, CancellationToken cancellationToken)
    {
        var anchor = AnchorBuilder.CreateNode([entry.Root]);
        using var hold = (await gate.HoldAsync(anchor.Cid, cancellationToken)).Hold;
        journal.TryAdd(entry with { Pin = anchor.Cid });
        await client.PutBlocksAsync(new[] { anchor }.ToAsyncEnumerable(), cancellationToken).CountAsync(cancellationToken);
        await client.PinAsync(new KuboPinRequest { Cid = anchor.Cid }, null, cancellationToken);
    }

    private async Task SweepOrphanAsync(UploadPin entry, CancellationToken cancellationToken)
    {
        var hasExpired = clock.GetSafeTime() - entry.Since >= OrphanTtl && timeProvider.GetElapsedTime(_started) >= CatchUpDelay;
        if ((hasExpired || entry.IsAbandoned) && await TryReleaseAsync(entry, cancellationToken) && hasExpired)
            ConnectorLog.UploadExpired(logger, entry.Root.IsDefined ? entry.Root : entry.Pin);
    }

    private async Task SweepAnchorAsync(UploadPin entry, PinRecord record, CancellationToken cancellationToken)
    {
        var isPinned = record.IsLocal
            ? await client.FindPinAsync(entry.Root, record.MaxDepth, cancellationToken) != KuboPinStatus.Unpinned
            : await pinset.CountCopiesAsync(entry.Root, cancellationToken) >= record.MinCopies;
        if (!isPinned)
        {
            // The record may be missing for a while later, when the pinset is fetched anew.
            if (timeProvider.GetUtcNow() - entry.Since >= CatchUpDelay)
                journal.Update([entry], current => current with { Since = timeProvider.GetUtcNow() });
        }
        else if (entry.Pinning != UploadPinning.Candidates)
        {
            await TryReleaseAsync(entry, cancellationToken);
        }
        else if (IsWrittenSince(record, entry))
        {
            // This candidate was the root.
            foreach (var candidate in journal.GetAll().Where(other => other.Pin == entry.Pin))
                await TryReleaseAsync(candidate, cancellationToken);
        }
        else
        {
            await SweepOrphanAsync(entry, cancellationToken);
        }
    }

    /// <summary>Removes an entry, and returns whether its anchor was unpinned with it.</summary>
    private async Task<bool> TryReleaseAsync(UploadPin entry, CancellationToken cancellationToken)
    {
        if (journal.TryRemoveShared(entry))
            return false;
        var wasPinned = await client.TryRemovePinAsync(entry.Pin, cancellationToken);
        journal.Remove(entry.Pin, entry.Root);
        return wasPinned;
    }
}
