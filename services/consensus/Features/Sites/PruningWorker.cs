using Cluster.Consensus.Pinning;
using Cluster.Consensus.Placement;
using Cluster.Hosting.Workers;
using Cluster.Model.PinningService;
using Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Sites;

/// <summary>
/// Drops the versions that <see cref="VersionRule.ListSurplus"/> names. Like expiry it passes the <see cref="RemovalGate"/>, because a peer
/// that is cut off may not know that the newer versions have failed, or that the site now keeps more. Not thread-safe.
/// </summary>
internal sealed class PruningWorker(SiteStore sites, RemovalGate gate, MoveCoordinator coordinator, TimeProvider timeProvider) : IWorker
{
    private const int PageSize = 256;

    /// <summary>The most versions of a site that get a grace period, so that a burst of publications does not fill the site.</summary>
    private const int MaxInGrace = 20;

    /// <summary>The time in which all gateways learn of a new version, while readers can still get the old one.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <summary>The other peers wait longer than the coordinator of moves, which may be of a release that knows no sites.</summary>
    private static readonly TimeSpan BystanderGrace = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan UnfinishedInterval = TimeSpan.FromMinutes(1);

    private Dictionary<PinningRequestId, long> _surplusSince = [];
    private Task _changed = Task.CompletedTask;

    public string Name => "site-pruning";

    public async Task<Pace> StepAsync(CancellationToken cancellationToken)
    {
        var (catalog, timestamp) = (sites.Catalog, timeProvider.GetTimestamp());
        _changed = catalog.WhenReplaced;
        var surplus = ListSurplus(catalog, timeProvider.GetUtcNow()).ToList();
        _surplusSince = surplus.ToDictionary(each => each.Version.Id, each => _surplusSince.GetValueOrDefault(each.Version.Id, timestamp));
        if (surplus.Count == 0)
        {
            var isAnyAging = catalog.Versions.Values.Any(static versions => versions.Any(static each => !each.HadCopies || each.IsPreview));
            return (isAnyAging ? Pace.IdleFor(UnfinishedInterval) : Pace.Idle).NotBefore(MinDelay);
        }

        var grace = await coordinator.IsLocalAsync(cancellationToken) ? Grace : BystanderGrace;
        var timedOut = FindTimedOut(catalog, surplus.Select(static each => each.Version));
        var due = surplus.Where(each => each.Index >= MaxInGrace || timeProvider.GetElapsedTime(_surplusSince[each.Version.Id]) >= grace)
            .Select(static each => each.Version.Id).OrderBy(timedOut.ContainsKey).Take(PageSize).ToHashSet();
        if (due.Count == 0)
            return Pace.IdleFor(RetryDelay).NotBefore(MinDelay);

        if (await gate.TryGetPermitAsync(cancellationToken) is not { } permit)
            return Pace.After(RetryDelay);

        // A silent peer may be the only one to know that such a version became live. One count shows whether all peers have reported.
        if (due.Any(timedOut.ContainsKey) && await permit.CountEverywhereAsync([timedOut.First().Value.Cid], cancellationToken) is null)
            due.ExceptWith(timedOut.Keys);
        if (due.Count == 0)
            return Pace.IdleFor(Grace).NotBefore(RetryDelay);
        var now = DateTimeOffset.FromUnixTimeSeconds(permit.Time.UnixSeconds);
        await sites.MaintainAsync(permit, merged => SiteStore.PlanRemoval([.. ListStillDue(merged)]), cancellationToken);
        return Pace.IdleFor(RetryDelay).NotBefore(MinDelay);

        IEnumerable<SiteVersion> ListStillDue(SiteCatalog merged) =>
            ListSurplus(merged, now).Select(static each => each.Version).Where(version => due.Contains(version.Id));
    }

    public Task WaitAsync(CancellationToken cancellationToken) => _changed.WaitAsync(cancellationToken);

    /// <summary>Returns the versions that are surplus only because they have waited too long for their copies.</summary>
    private static Dictionary<PinningRequestId, SiteVersion> FindTimedOut(SiteCatalog catalog, IEnumerable<SiteVersion> surplus)
    {
        var atAnyTime = ListSurplus(catalog, DateTimeOffset.UnixEpoch).Select(static each => each.Version.Id);
        return surplus.Where(static version => version is { IsWaiting: true, IsPreview: false })
            .ExceptBy(atAnyTime, static version => version.Id).ToDictionary(static version => version.Id);
    }

    /// <summary>Returns the surplus versions of all sites, each with its place among those of its site.</summary>
    private static IEnumerable<(int Index, SiteVersion Version)> ListSurplus(SiteCatalog catalog, DateTimeOffset now)
    {
        var strays = catalog.Strays.Values.ToLookup(static stray => stray.SiteId);
        return catalog.Versions.Keys.Union(strays.Select(static site => site.Key))
            .SelectMany(site => VersionRule.ListSurplus(catalog.FindById(site), GetVersions(site), now).Index());

        // A stray goes only when newer versions replace it or its site is removed, so a damaged record alone does not cost the content.
        IReadOnlyList<SiteVersion> GetVersions(Guid site) => strays.Contains(site)
            ? [.. catalog.GetVersions(site).Concat(strays[site]).OrderByDescending(static version => version.Number)]
            : catalog.GetVersions(site);
    }
}
