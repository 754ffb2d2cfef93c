using System.Collections.Concurrent;
using Cluster.Consensus.Placement;
using Cluster.Consensus.Replication;
using Cluster.Hosting.Workers;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Sites;

/// <summary>
/// Checks waiting versions when they have their copies, and marks them as ready or rejected. The peer that accepted a version watches it
/// closely. In case that peer stops, the coordinator of moves looks at all waiting versions every few seconds. The other peers do so once
/// a minute, because the coordinator may be of a release that knows no sites.
/// </summary>
internal sealed class PromotionWorker(
    SiteStore sites, IConsensus consensus, VersionCopies copies, VersionChecker checker, MoveCoordinator coordinator,
    TimeProvider timeProvider) : IWorker
{
    /// <summary>The pause between two checks of an accepted version is its age divided by this.</summary>
    private const int AgeToDelayRatio = 10;

    private const int ConcurrentChecks = 4;

    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan CoordinatorInterval = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan BystanderInterval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<PinningRequestId, long> _acceptedAt = new();
    private readonly Signal _accepted = new();
    private Task _changed = Task.CompletedTask;
    private long? _lastFullCheck;

    public string Name => "site-promotion";

    /// <summary>Makes the local peer watch a version that it has committed. Thread-safe.</summary>
    public void Watch(SiteVersion version)
    {
        _acceptedAt[version.Id] = timeProvider.GetTimestamp();
        _accepted.Set();
    }

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        // A version is in the catalog before it is watched, so in this order no new one is taken for a finished one.
        var accepted = _acceptedAt.Keys;
        var catalog = sites.Catalog;
        _changed = catalog.WhenReplaced;
        SiteVersion[] waiting = [.. catalog.Sites.SelectMany(site => catalog.GetVersions(site.Id)).Where(MayBecomeLive)];
        foreach (var finished in accepted.Except(waiting.Select(static version => version.Id)))
            _acceptedAt.TryRemove(finished, out _);
        if (waiting.Length == 0)
        {
            _lastFullCheck = null;
            return Pace.Idle;
        }

        var due = await IsFullCheckDueAsync(cancellationToken) ? waiting : waiting.Where(version => _acceptedAt.ContainsKey(version.Id));
        foreach (var page in due.Chunk(VersionCopies.PageSize))
            await PromoteAsync(page, cancellationToken);
        var delays = _acceptedAt.Values.Select(time => timeProvider.GetElapsedTime(time) / AgeToDelayRatio).Append(CoordinatorInterval);
        return Pace.IdleFor(delays.Min()).NotBefore(MinDelay);
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _accepted.WaitAsync(_changed, cancellationToken);

    private bool MayBecomeLive(SiteVersion version) =>
        version.IsWaiting && VersionRule.GetFailure(version, timeProvider.GetUtcNow()) is null;

    private async Task<bool> IsFullCheckDueAsync(CancellationToken cancellationToken)
    {
        var elapsed = timeProvider.GetElapsedTime(_lastFullCheck ??= timeProvider.GetTimestamp());
        if (elapsed < CoordinatorInterval || (elapsed < BystanderInterval && !await coordinator.IsLocalAsync(cancellationToken)))
            return false;
        _lastFullCheck = timeProvider.GetTimestamp();
        return true;
    }

    private async Task PromoteAsync(SiteVersion[] versions, CancellationToken cancellationToken)
    {
        await consensus.StateMergedAsync(cancellationToken);
        var ready = (await copies.CountAsync(versions, cancellationToken)).FindAll(static progress => progress.Good >= progress.Needed);

        // Checks run side by side, so that a site whose holders are slow does not hold up the others.
        foreach (var group in ready.Chunk(ConcurrentChecks))
            await Task.WhenAll(group.Select(progress => CheckAsync(progress, cancellationToken)));
    }

    private async Task CheckAsync(VersionCopies.Progress progress, CancellationToken cancellationToken)
    {
        var version = progress.Version;
        if (sites.Catalog.FindById(version.SiteId) is not { } site
            || await checker.CheckAsync(site, version, progress.Holders, cancellationToken) is not { } judged)
        {
            return;
        }

        // A version may have been removed while the holders reported, and writing its record would bring it back.
        await sites.MaintainAsync(
            catalog => catalog.GetVersions(site.Id).Contains(version) && MayBecomeLive(version) ? [StateOperation.Put(judged.ToPin())] : [],
            cancellationToken);
    }
}
