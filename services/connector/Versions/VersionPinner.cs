using Cluster.Hosting.Workers;
using Ipld;
using KuboRpc;

namespace Cluster.Connector.Versions;

/// <summary>
/// Pins versions of the same content from each other. Kubo's <c>pin/add</c> reads every block of a pin, even a stored one, while
/// <c>pin/update</c> reads only what differs from another pin. So one version is fetched, and the others wait for it. Thread-safe.
/// </summary>
/// <remarks>
/// An update also succeeds if a shared block is missing. Its source must therefore be a pin whose blocks Kubo has recently read for this
/// class, and no damage must have been found since. The pinset need not say which pins are versions: their outlines show that.
/// </remarks>
/// <param name="kubo">Makes the pins.</param>
/// <param name="getBlock">Returns a block, which the IPFS daemon fetches if it lacks it.</param>
/// <param name="pinTimeout">The time that a pin may go without progress.</param>
/// <param name="timeProvider">The clock.</param>
public sealed class VersionPinner(
    IKuboRepository kubo, Func<Cid, CancellationToken, Task<byte[]>> getBlock, TimeSpan pinTimeout, TimeProvider timeProvider)
    : PinDecorator(kubo)
{
    /// <summary>An update fetches one block at a time, which pays only if most of the content is shared.</summary>
    private const double MinShare = 0.5;

    /// <summary>After so many small pins, the next root is not read before its pin, so that masses of small pins lose no time.</summary>
    private const int MaxSmallInARow = 16;

    private const int MaxWaits = 2;

    /// <summary>Moving one large pin can take days, and its next version may begin only then.</summary>
    private static readonly TimeSpan MaxSourceAge = TimeSpan.FromDays(7);

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    private readonly TimeSpan _readTimeout = TimeSpan.FromTicks(Math.Min(3 * TimeSpan.TicksPerSecond, pinTimeout.Ticks / 20));
    private readonly Lock _lock = new();
    private readonly VersionFinder<VersionFetch> _versions = new(MinShare);
    private int _smallInARow;
    private DateTimeOffset _upSince;

    /// <summary>Returns the time since which the IPFS daemon has been running. While it was stopped, it may have lost any block.</summary>
    public Func<DateTimeOffset> GetUpSince { get; init; } = static () => default;

    /// <summary>Forgets the finished pins, because any of them may contain a block that was found damaged.</summary>
    public void OnDamageFound() => Forget(static fetch => fetch.Ended.IsCompleted);

    /// <inheritdoc/>
    /// <remarks>A quota needs the bytes that only <c>pin/add</c> counts, and an update would copy the name of its source.</remarks>
    public override Task<KuboPinOutcome> PinAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress = null, CancellationToken cancellationToken = default) =>
        request is { IsBatchOnly: false, IsMetered: false, MaxDepth: < 0, Cid.Codec: Multicodec.DagPb, Name: "" }
            ? PinVersionAsync(request, progress, cancellationToken)
            : Kubo.PinAsync(request, progress, cancellationToken);

    private async Task<KuboPinOutcome> PinVersionAsync(
        KuboPinRequest request, IProgress<KuboPinProgress>? progress, CancellationToken cancellationToken)
    {
        if (request.UpdateFrom is { } named && await Kubo.IsPinnedAsync(named, cancellationToken))
            return await Kubo.PinAsync(request, progress, cancellationToken);
        var fetch = new VersionFetch(request.Cid, progress);
        long? wholeAt = null;
        try
        {
            (var outcome, wholeAt) = await FetchAsync(request, fetch, cancellationToken);
            return outcome;
        }
        finally
        {
            if (wholeAt is null)
                Forget(other => other == fetch);
            fetch.End(wholeAt);
        }
    }

    /// <returns>The result if the pin has ended by itself; otherwise null.</returns>
    private static async Task<KuboPinOutcome?> InterruptAsync(Task<KuboPinOutcome> pinning, CancellationTokenSource ended)
    {
        await ended.CancelAsync();
        await ((Task)pinning).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return pinning.IsCanceled ? null : await pinning;
    }

    private async Task<(KuboPinOutcome Outcome, long? WholeAt)> FetchAsync(
        KuboPinRequest request, VersionFetch fetch, CancellationToken cancellationToken)
    {
        // Origins are dialed only by the pin itself.
        var looksFirst = Volatile.Read(ref _smallInARow) < MaxSmallInARow && request.Origins.Count == 0;
        var outline = looksFirst ? await ReadOutlineAsync(request.Cid, cancellationToken) : null;
        var source = Choose(outline, fetch);
        if (source is null)
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            var pinning = Kubo.PinAsync(request, fetch, ended.Token);
            if (outline is null && await Task.WhenAny(pinning, fetch.Grown) != pinning && !fetch.Last.IsBatched)
                source = Choose(outline = await ReadOutlineAsync(request.Cid, cancellationToken), fetch);
            if (source is null)
                return Date(await pinning);
            if (await InterruptAsync(pinning, ended) is { } outcome)
                return Date(outcome);
        }

        return await PinFromAsync(request, fetch, outline!, source, cancellationToken);
    }

    private async Task<(KuboPinOutcome Outcome, long? WholeAt)> PinFromAsync(
        KuboPinRequest request, VersionFetch fetch, DagOutline outline, VersionFetch? source, CancellationToken cancellationToken)
    {
        // The choice is repeated after each wait, because the pin may have failed, or a closer version may have arrived.
        for (var waits = 0; source is { Ended.IsCompleted: false } && waits < MaxWaits; waits++)
        {
            while (!await WaitAsync(source, fetch, cancellationToken))
            {
                if (await PinDuringStallAsync(request, fetch, source, cancellationToken) is { } own)
                    return Date(own);
            }

            source = Choose(outline, fetch);
        }

        // The bytes of the last report would count as the size of the copy, and an update makes no report.
        fetch.Report(new(Nodes: 2, Bytes: 0));
        if (source is not { Ended: { IsCompleted: true, Result: { } wholeAt } })
            return Date(await Kubo.PinAsync(request, fetch, cancellationToken));
        var outcome = await Kubo.PinAsync(request with { UpdateFrom = source.Root }, fetch, cancellationToken);
        lock (_lock)
        {
            // A source that was not used has been unpinned. One that was forgotten meanwhile may be damaged, and so may this pin.
            var isKnown = _versions.Contains(source);
            if (outcome == KuboPinOutcome.Added)
                _versions.Remove(other => other == source);
            if (isKnown)
                _versions.Add(outline, fetch);
        }

        return outcome == KuboPinOutcome.Updated ? (outcome, wholeAt) : Date(outcome);
    }

    /// <summary>
    /// Pins alone, because the other version may lack a block that this one does not need. Returns null if that version goes on or ends
    /// first. Otherwise one stall would have Kubo read the whole content once for each version.
    /// </summary>
    private async Task<KuboPinOutcome?> PinDuringStallAsync(
        KuboPinRequest request, VersionFetch fetch, VersionFetch source, CancellationToken cancellationToken)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var stalledAt = source.Last;
        var pinning = Kubo.PinAsync(request, fetch, ended.Token);
        while (!pinning.IsCompleted && !source.Ended.IsCompleted && source.Last == stalledAt)
            await await Task.WhenAny(pinning, source.Ended, Task.Delay(PollInterval, timeProvider, cancellationToken));
        return await InterruptAsync(pinning, ended);
    }

    /// <summary>Passes on the progress of another version as long as that makes any, and returns whether it has ended.</summary>
    private async Task<bool> WaitAsync(VersionFetch source, VersionFetch fetch, CancellationToken cancellationToken)
    {
        var (seen, seenAt) = (default(KuboPinProgress), timeProvider.GetTimestamp());
        while (!source.Ended.IsCompleted && timeProvider.GetElapsedTime(seenAt) < pinTimeout / 2)
        {
            await await Task.WhenAny(source.Ended, Task.Delay(PollInterval, timeProvider, cancellationToken));
            if (source.Last is var last && last != seen)
            {
                (seen, seenAt) = (last, timeProvider.GetTimestamp());
                fetch.Report(new(last.Nodes, last.Bytes));
            }
        }

        return source.Ended.IsCompleted;
    }

    /// <summary>Returns the version from which to pin. If there is none, others may wait for this fetch from now on.</summary>
    private VersionFetch? Choose(DagOutline? outline, VersionFetch fetch)
    {
        if (outline is not { Bytes: >= VersionFetch.MinBytes })
            return null;
        var upSince = GetUpSince();
        lock (_lock)
        {
            if (upSince != _upSince)
                _versions.Remove(static _ => true);
            _upSince = upSince;
            _versions.Remove(other => other.Root == fetch.Root
                || (other.Ended is { IsCompleted: true, Result: { } wholeAt } && timeProvider.GetElapsedTime(wholeAt) >= MaxSourceAge));
            var source = _versions.Find(outline);
            if (source is null)
                _versions.Add(outline, fetch);
            return source;
        }
    }

    /// <returns>Null if a node does not arrive at once. The pin then searches for it, and reports any error.</returns>
    private async Task<DagOutline?> ReadOutlineAsync(Cid root, CancellationToken cancellationToken)
    {
        try
        {
            var outline = await DagOutline.ReadAsync(root, async cid =>
            {
                using var deadline = new Deadline(_readTimeout, timeProvider, cancellationToken);
                return await getBlock(cid, deadline.Token);
            });
            lock (_lock)
                _smallInARow = outline.Bytes < VersionFetch.MinBytes ? Math.Min(_smallInARow + 1, MaxSmallInARow) : 0;
            return outline;
        }
        catch (Exception error) when (error is KuboException or OperationCanceledException)
        {
            return null;
        }
    }

    private (KuboPinOutcome Outcome, long? WholeAt) Date(KuboPinOutcome outcome) =>
        (outcome, outcome == KuboPinOutcome.Added ? timeProvider.GetTimestamp() : null);

    private void Forget(Predicate<VersionFetch> isForgotten)
    {
        lock (_lock)
            _versions.Remove(isForgotten);
    }
}
