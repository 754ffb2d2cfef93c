using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Pinset;
using Cluster.Pinset.Claims;
using Cluster.Pinset.SystemRecords;
using Ipld;

namespace Cluster.Consensus.Sites;

/// <summary>
/// Adds and removes versions. A version is committed together with a hidden request of the site's owner, which makes it a claim on its
/// content and charges it to the owner's quota. Thread-safe.
/// </summary>
internal sealed class SitePublisher(
    SiteStore sites, PinStore state, PinOperations pins, PinPlanner planner, PromotionWorker promotion, TimeProvider timeProvider)
{
    /// <summary>Clients let the pin of an upload expire after a day. The further hour allows for a client's clock.</summary>
    private static readonly TimeSpan MaxUploadTtl = TimeSpan.FromHours(25);

    /// <summary>Adds a waiting version for a client.</summary>
    /// <param name="scope">The caller.</param>
    /// <param name="name">The name or ID of the site.</param>
    /// <param name="cid">The content.</param>
    /// <param name="endsUpload">Whether the version replaces the caller's short-lived pin of the content.</param>
    /// <param name="cancellationToken">Cancels the call until the commit begins.</param>
    public Task<SiteVersion> PublishAsync(PinScope scope, string name, Cid cid, bool endsUpload, CancellationToken cancellationToken) =>
        sites.ChangeAsync(
            () => AddAsync(scope, GetPublishable(scope, name), cid, restoredNumber: 0, endsUpload ? PlanEndOfUpload(scope, cid) : []),
            cancellationToken);

    /// <summary>Adds a waiting version to any site, also to one that follows a name.</summary>
    public Task<SiteVersion> AddVersionAsync(PinScope scope, Site site, Cid cid, CancellationToken cancellationToken) =>
        sites.ChangeAsync(() => AddAsync(scope, sites.Get(scope, site.Id.ToString("N")), cid, restoredNumber: 0, []), cancellationToken);

    /// <summary>Adds a waiting version with the content of a live one. An empty <paramref name="target"/> selects the previous.</summary>
    public Task<SiteVersion> RollBackAsync(PinScope scope, string name, string target, CancellationToken cancellationToken) =>
        sites.ChangeAsync(
            () =>
            {
                var site = GetPublishable(scope, name);
                var old = target.Length > 0 ? GetVersion(site, target) : VersionRule.FindPrevious(sites.Catalog.GetVersions(site.Id));
                if (old is null)
                    throw Rejected($"the site {site.Name} has no earlier live version with other content: see 'sites versions'");
                if (!old.IsLive)
                    throw Rejected($"the version {old.Number} is not live. To try its content again, publish the CID {old.Cid}");
                return AddAsync(scope, site, old.Cid, old.Number, []);
            },
            cancellationToken);

    /// <summary>Removes a version that is not served, and returns it.</summary>
    public Task<SiteVersion> DeleteAsync(PinScope scope, string name, string target, CancellationToken cancellationToken) =>
        sites.ChangeAsync(
            async () =>
            {
                var site = sites.Get(scope, name);
                var version = GetVersion(site, target);
                if (version.Id == sites.Catalog.GetServed(site.Id)?.Id)
                    throw Rejected($"the version {version.Number} is being served: publish another one or roll back first");

                // An owner may not write records directly. Its right to this one was checked with the site.
                await sites.WriteAsync(scope.ForCheckedRecord(), SiteStore.PlanRemoval([version]));
                return version;
            },
            cancellationToken);

    /// <summary>Returns the version of a site with a number or an ID.</summary>
    /// <exception cref="ClusterException">There is no such version.</exception>
    public SiteVersion GetVersion(Site site, string target) =>
        VersionRule.Find(sites.Catalog.GetVersions(site.Id), target) ?? throw new ClusterException(
            ClusterErrorKind.NotFound, $"the site {site.Name} has no version {SiteSettingsRule.Shorten(target)}: see 'sites versions'");

    private static ClusterException Rejected(string text) => new(ClusterErrorKind.FailedPrecondition, text);

    private Site GetPublishable(PinScope scope, string name)
    {
        var site = sites.Get(scope, name);
        return site.Follow.Length == 0
            ? site
            : throw Rejected($"the site {site.Name} takes its versions from {site.Follow}. An administrator can end that with 'sites set'");
    }

    private async Task<SiteVersion> AddAsync(PinScope scope, Site site, Cid cid, long restoredNumber, StateOperation[] further)
    {
        var versions = sites.Catalog.GetVersions(site.Id);
        if (versions.Length >= VersionRule.MaxVersions)
        {
            throw Rejected($"a site has at most {VersionRule.MaxVersions} versions. Remove some with 'sites drop', or wait for the cluster "
                + "to drop old ones, which it does only while a majority of its peers is up");
        }

        if (state.Find(cid) is { Type: not PinType.Data })
            throw Rejected("a sharded file cannot be a site, because no peer has all of it: add it without --shard");
        var number = VersionRule.GetNextNumber(versions, timeProvider.GetUtcNow());
        var version = new SiteVersion(pins.Requests.CreateId(), site.Id, number, cid)
        {
            Author = scope.Author ?? string.Empty,
            RestoredNumber = restoredNumber,
        };
        var write = PlanRequest(site, version);
        write = write with { Operations = [.. write.Operations, .. further, StateOperation.Put(version.ToPin())] };
        await pins.WriteAsync(scope, write, CancellationToken.None);
        promotion.Watch(version);
        return version;
    }

    private PlannedWrite PlanRequest(Site site, SiteVersion version)
    {
        var factors = SiteSettingsRule.GetFactors(site, planner.DefaultReplication);
        var pin = Pin.WithOptions(version.Cid, new PinOptions { Name = $"site {site.Name}", Replication = factors });
        if (site.Owner.Length > 0)
            return pins.Owned.PlanHidden(site.Owner, version.Id, pin, site.RecordCid);
        var request = new PinningRequest
        {
            Id = version.Id,
            Cid = version.Cid,
            Name = pin.Options.Name,
            Replication = factors.WithDefaults(planner.DefaultReplication),
            Parent = site.RecordCid,
        };
        return pins.Requests.Plan(request, pin, state.Find(version.Cid), oldVersion: null);
    }

    /// <summary>Plans the end of the caller's own claim if it is short-lived. An upload never shortens an earlier claim.</summary>
    private StateOperation[] PlanEndOfUpload(PinScope scope, Cid cid)
    {
        var latest = GoTime.FromDateTimeOffset(timeProvider.GetUtcNow() + MaxUploadTtl);
        using var snapshot = state.CreateSnapshot();
        if (scope.Owner is { } owner)
        {
            var uploads = snapshot.Owned.ListRequests(owner, cid).Where(request => !request.ExpireAt.IsZero && request.ExpireAt < latest);
            return [.. uploads.Select(static request => StateOperation.Remove(request.Id.ToEntryCid()))];
        }

        return snapshot.Find(cid) is { Type: PinType.Data } shown && ClaimRule.GetOwn(shown) is { } own && own.IsExpired(latest)
            ? [StateOperation.Put(ClaimRule.MarkAsRequested(shown))]
            : [];
    }
}
