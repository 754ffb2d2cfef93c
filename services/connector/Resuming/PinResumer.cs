using Cluster.Connector.Deletion;
using Cluster.Connector.Uploads;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Resuming;

/// <summary>
/// Continues large pins that were interrupted. Kubo's <c>pin/add</c> would read all their stored blocks again, and would never end on a
/// machine that is shut down before it has read them. The first attempt of a pin is always Kubo's own. Thread-safe.
/// </summary>
/// <param name="kubo">Makes the pins.</param>
/// <param name="own">Fetches single blocks, and sees their files.</param>
/// <param name="fetches">The pins to continue.</param>
/// <param name="uploads">Has the journal, by which an anchor is removed after a failure or a crash.</param>
/// <param name="deleter">Removes an anchor, and has the table of blocks.</param>
/// <param name="timeProvider">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed class PinResumer(
    IKuboRepository kubo, IResumingKubo own, LongFetches fetches, UploadRecords uploads, Deleter deleter, TimeProvider timeProvider,
    ILogger logger) : PinDecorator(kubo)
{
    /// <summary>The progress from which a pin is continued. A hard disk reads this many blocks in a minute.</summary>
    public long MinBlocks { get; init; } = 5000;

    /// <inheritdoc/>
    /// <remarks>The pin is made by an update, which cannot give it a name.</remarks>
    public override Task<KuboPinOutcome> PinAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress = null, CancellationToken cancellationToken = default) =>
        request is { IsBatchOnly: false, MaxDepth: < 0, Cid.Codec: Multicodec.DagPb, Name: "" }
            ? PinOrContinueAsync(request, progress, cancellationToken)
            : Kubo.PinAsync(request, progress, cancellationToken);

    /// <summary>Begins a search for the missing blocks of a pin that reads no known block. Returns null for an ordinary pin.</summary>
    public ArrivalWalk? TryBeginWalk(KuboPinRequest request) =>
        request.MaxDepth < 0 && fetches.Contains(request.Cid) ? new(deleter.Blocks, own.GetFileSize, request.Cid) : null;

    private async Task<KuboPinOutcome> PinOrContinueAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        // Without the file of the root, the earlier attempt has been collected.
        var root = request.Cid;
        var isBegun = fetches.Contains(root) && own.GetFileSize(root.Multihash) is not null
            && !await Kubo.IsPinnedAsync(root, cancellationToken);
        var outcome = (isBegun ? await TryContinueAsync(request, progress, cancellationToken) : null)
            ?? await Kubo.PinAsync(request, new SizeWatcher(root, MinBlocks, fetches, progress), cancellationToken);
        fetches.Remove(root);
        return outcome;
    }

    /// <returns>Null if Kubo has to walk the DAG itself.</returns>
    private async Task<KuboPinOutcome?> TryContinueAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        ResumingLog.Continuing(logger, request.Cid);
        var fetch = new ResumedFetch(own, deleter.Blocks, request.Cid, progress, timeProvider);
        if (!await TryCompleteAsync() || await deleter.Blocks.GetAsync(request.Cid, cancellationToken) is not { } root)
            return null;

        // The anchor has the links of the root, so an update from it finds no difference to walk.
        var node = AnchorBuilder.CreateNode(root.Links);
        var anchor = new UploadPin(node.Cid, Root: default, timeProvider.GetUtcNow()) { IsAbandoned = true };
        var lease = (await uploads.Gate.LeaseAsync(node.Cid, cancellationToken)).Lease;
        uploads.Journal.TryAdd(anchor, syncs: true);

        // Kubo may complete an aborted request later. So this one is left to end, and the sweeper is kept away until it has.
        var anchoring = own.PutPinnedAsync(node, CancellationToken.None);
        KuboPinOutcome outcome;
        try
        {
            await anchoring.WaitAsync(cancellationToken);

            // A collection by hand may have deleted blocks behind the first walk. It cannot do so behind this one.
            if (!await TryCompleteAsync())
                return null;
            outcome = await Kubo.PinAsync(request with { UpdateFrom = node.Cid }, progress, cancellationToken);
        }
        finally
        {
            _ = anchoring.ContinueWith(
                _ => lease.Dispose(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        }

        await RemoveAsync(anchor, cancellationToken);
        progress?.Report(fetch.Total);

        // Unlike after other updates, all blocks have been seen and counted.
        return outcome == KuboPinOutcome.Updated ? KuboPinOutcome.Added : outcome;

        async Task<bool> TryCompleteAsync()
        {
            if (await fetch.CompleteAsync(cancellationToken) is not { } undecoded)
                return true;
            ResumingLog.NotContinued(logger, request.Cid, undecoded);
            return false;
        }
    }

    private async Task RemoveAsync(UploadPin anchor, CancellationToken cancellationToken)
    {
        try
        {
            await deleter.RemoveUnfinishedAsync(anchor, cancellationToken);
        }
        catch (KuboException error)
        {
            // The pin is made, and the sweeper tries again.
            ConnectorLog.UploadNotSwept(logger, anchor.Pin, error.Message);
        }
    }

    /// <summary>Puts a pin on the list when its progress shows that it is large.</summary>
    private sealed class SizeWatcher(Cid root, long minBlocks, LongFetches fetches, IProgress<KuboPinProgress>? next)
        : IProgress<KuboPinProgress>
    {
        public void Report(KuboPinProgress value)
        {
            if (value.Nodes >= minBlocks)
                fetches.Add(root);
            next?.Report(value);
        }
    }
}
