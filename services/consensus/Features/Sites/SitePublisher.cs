using Cluster.Consensus.Pinning;
using Cluster.Consensus.Replication;
using Cluster.Contracts;
using Cluster.Model;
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
    /// <summary>The expiry that clients are told to give the pin of an upload. It matters only if they never publish it.</summary>
    public static readonly TimeSpan UploadTtl = TimeSpan.FromDays(1);

    /// <summary>The further hour allows for a client's clock.</summary>
    private static readonly TimeSpan MaxUploadTtl = UploadTtl + TimeSpan.FromHours(1);

    /// <summary>Returns the name of the pins of a site. An upload has it too, because the pin keeps the name that it got first.</summary>
    public static string GetPinName(Site site) => KeepingRule.SitePrefix + site.Name;

    /// <summary>Returns whether a pin has the options that clients are told to give the upload of a site's next version.</summary>
    /// <remarks>The time of the expiry does not matter, because a client may have computed it with a wrong clock.</remarks>
    public static bool IsUpload(Site site, PinOptions options) => options.Name == GetPinName(site) && options.HasExpiry;

    /// <summary>Throws the refusals of <see cref="PublishAsync"/> that do not depend on the content.</summary>
    public async Task ValidateAsync(PinScope scope, string name, VersionDraft draft, CancellationToken cancellationToken)
    {
        planner.ThrowIfFollower();
        await sites.GetAsync(scope, name, cancellationToken);
        _ = GetPublishable(scope, name);
        _ = draft.Normalize();
    }

    /// <summary>Adds a waiting version for a client. A refusal removes the pin of its upload, which would fill the quota.</summary>
    public Task<Publication> PublishAsync(PinScope scope, string name, VersionDraft draft, CancellationToken cancellationToken) =>
        sites.ChangeAsync(
            async () =>
            {
                var site = sites.Get(scope, name);
                try
                {
                    return await AddAsync(scope, GetPublishable(scope, name), draft);
                }
                catch (ClusterException error) when (draft.EndsUpload && IsRefusal(error))
                {
                    var end = PlanEndOfClaim(scope, draft.Cid, (options, keptSince) => IsOnlyUpload(site, options, keptSince));
                    await EndUploadAsync(scope, draft.Cid, end);
                    throw;
                }
            },
            cancellationToken);

    /// <summary>Adds a waiting version to a site that follows a name. Its rules are another's, so they do not reject it.</summary>
    public Task<Publication> AddVersionAsync(PinScope scope, Site site, Cid cid, CancellationToken cancellationToken) => sites.ChangeAsync(
        () => AddAsync(scope, sites.Get(scope, site.Id.ToString("N")), new VersionDraft(cid) { SkipsBadRules = true }), cancellationToken);

    /// <summary>Adds a waiting version with the content of a kept one. An empty <paramref name="target"/> selects the previous.</summary>
    public Task<Publication> RollBackAsync(PinScope scope, string name, string target, CancellationToken cancellationToken) =>
        sites.ChangeAsync(
            () =>
            {
                var site = GetPublishable(scope, name);
                var old = target.Length > 0 ? GetVersion(site, target) : RollbackRule.FindPrevious(sites.Catalog.GetVersions(site.Id));
                if (old is null)
                    throw Rejected($"the site {site.Name} has no earlier version that was not rolled back: see 'sites versions'");
                if (old.IsPreview)
                    throw Rejected($"the version {old.Number} is a preview: make it live with 'sites promote'");
                if (!old.IsLive)
                    throw Rejected($"the version {old.Number} cannot be served. To try its content again, publish the CID {old.Cid}");

                // A rollback is the way out of a bad version, so it must not be rejected for rules that readers have already had.
                return AddAsync(scope, site, new(old.Cid) { Message = old.Message, RestoredNumber = old.Number, SkipsBadRules = true });
            },
            cancellationToken);

    /// <summary>Adds a waiting version with the content of a preview. An empty <paramref name="target"/> selects the newest.</summary>
    public Task<Publication> PromoteAsync(PinScope scope, string name, string target, CancellationToken cancellationToken) =>
        sites.ChangeAsync(
            () =>
            {
                var site = GetPublishable(scope, name);
                var preview = target.Length > 0
                    ? GetVersion(site, target)
                    : sites.Catalog.GetVersions(site.Id).FirstOrDefault(static version => version.IsPreview);
                if (preview is null)
                    throw Rejected($"the site {site.Name} has no preview: make one with 'sites publish --preview'");
                if (!preview.IsPreview)
                    throw Rejected($"the version {preview.Number} is no preview: bring it back with 'sites rollback --to'");
                if (VersionRule.GetFailure(preview, timeProvider.GetUtcNow()) is { } failure)
                    throw Rejected($"the preview {preview.Number} cannot be promoted: {failure}");
                return AddAsync(scope, site, new(preview.Cid) { Message = preview.Message, SkipsBadRules = preview.SkipsBadRules });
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
                    throw Rejected($"the version {version.Number} is live: publish another one or roll back first")
                        .WithCause(ErrorCause.VersionServed, ("site", site.Name));

                // An owner may not write records directly. Its right to this one was checked with the site.
                await sites.WriteAsync(scope.ForCheckedRecord(), SiteStore.PlanRemoval([version]));
                return version;
            },
            cancellationToken);

    /// <summary>Returns the version of a site with a number or an ID.</summary>
    /// <exception cref="ClusterException">There is no such version.</exception>
    public SiteVersion GetVersion(Site site, string target) =>
        VersionRule.Find(sites.Catalog.GetVersions(site.Id), target) ?? throw new ClusterException(
            ClusterErrorKind.NotFound, $"the site {site.Name} has no version {SiteSettingsRule.Shorten(target)}: see 'sites versions'")
            .WithCause(ErrorCause.VersionNotFound, ("site", site.Name));

    /// <summary>After any other error the client may repeat its call, which needs the upload.</summary>
    private static bool IsRefusal(ClusterException error) => error.Kind
        is ClusterErrorKind.InvalidArgument or ClusterErrorKind.NotFound or ClusterErrorKind.FailedPrecondition or ClusterErrorKind.Denied;

    /// <summary>
    /// Returns whether an upload to a site has created a claim. An earlier claim keeps its own name (<see cref="KeepingRule"/>). An older
    /// peer renames it, so a claim that began long before the upload stays as well.
    /// </summary>
    private static bool IsOnlyUpload(Site site, PinOptions options, DateTimeOffset keptSince) =>
        IsUpload(site, options) && options.IsExpired(GoTime.FromDateTimeOffset(keptSince + MaxUploadTtl));

    private static ClusterException Rejected(string text) => new(ClusterErrorKind.FailedPrecondition, text);

    private static void ThrowIfFull(IReadOnlyList<SiteVersion> versions, bool isPreview)
    {
        var (limit, kind) = isPreview ? (VersionRule.MaxPreviews, "previews") : (VersionRule.MaxVersions, "versions");
        if (versions.Count(version => version.IsPreview == isPreview) >= limit)
        {
            throw Rejected($"a site has at most {limit} {kind}. Remove some with 'sites drop', or wait for the cluster to drop old ones, "
                + "which it does only while a majority of its peers is up")
                .WithCause(ErrorCause.TooManyVersions, ("limit", limit));
        }
    }

    private Site GetPublishable(PinScope scope, string name)
    {
        var site = sites.Get(scope, name);
        return site.Follow.Length == 0
            ? site
            : throw Rejected($"the site {site.Name} takes its versions from {site.Follow}. An administrator can end that with 'sites set'")
                .WithCause(ErrorCause.SiteFollows, ("site", site.Name), ("follow", site.Follow));
    }

    private async Task<Publication> AddAsync(PinScope scope, Site site, VersionDraft draft)
    {
        draft = draft.Normalize();
        if (state.Find(draft.Cid) is { Type: not PinType.Data })
            throw Rejected("a sharded file cannot be a site, because no peer has all of it: add it without --shard");
        var versions = sites.Catalog.GetVersions(site.Id);
        var now = timeProvider.GetUtcNow();
        var version = new SiteVersion(pins.Requests.CreateId(), site.Id, VersionRule.GetNextNumber(versions, now), draft.Cid)
        {
            Author = scope.Author ?? string.Empty,
            AuthorKeyId = scope.KeyId ?? string.Empty,
            ShortNumber = VersionRule.GetNextShortNumber(versions),
            RestoredNumber = draft.RestoredNumber,
            RolledBackNumbers = string.Join(' ', RollbackRule.ListRolledBack(versions)),
            Message = draft.Message,
            IsPreview = draft.IsPreview,
            PreviewName = draft.PreviewName,
            SkipsBadRules = draft.SkipsBadRules,
            HasWebStyle = site.HasWebStyle,
        };
        var endOfUpload = draft.EndsUpload ? PlanEndOfUpload(scope, site, draft.Cid) : [];
        if (VersionRule.FindSame(versions, version, now) is { } same && HasPresentTerms(site, same))
        {
            await EndUploadAsync(scope, draft.Cid, endOfUpload);
            return new(same, IsUnchanged: true);
        }

        ThrowIfFull(versions, draft.IsPreview);
        var factors = SiteSettingsRule.GetFactors(site, planner.DefaultReplication);
        var options = new PinOptions { Name = GetPinName(site), Replication = factors };
        var intent = new PinIntent(scope, Pin.WithOptions(version.Cid, options), new IntentPurpose.SiteVersion(site, version.Id));
        var write = await pins.PlanAsync(intent, CancellationToken.None);
        await pins.WriteAsync(scope, write.Append([.. endOfUpload, StateOperation.Put(version.ToPin())]), CancellationToken.None);
        promotion.Watch(version);
        return new(version, IsUnchanged: false);
    }

    /// <summary>
    /// Returns whether a version is kept as a new one would be. Publishing the same content again is the way to give it a site's new
    /// owner or factors. Denied content takes the way of a new version, on which it is refused.
    /// </summary>
    private bool HasPresentTerms(Site site, SiteVersion version)
    {
        var factors = SiteSettingsRule.GetFactors(site, planner.DefaultReplication);
        using var snapshot = state.CreateSnapshot();
        return sites.Catalog.FindDenial(version.Cid) is null && snapshot.Requests.FindRequest(version.Id) is { } request
            && request.Owner == site.Owner && (factors == default || request.Replication == factors);
    }

    /// <summary>Plans the end of the caller's own claim if it is short-lived. An upload never shortens an earlier claim.</summary>
    private StateOperation[] PlanEndOfUpload(PinScope scope, Site site, Cid cid)
    {
        var latest = GoTime.FromDateTimeOffset(timeProvider.GetUtcNow() + MaxUploadTtl);
        return PlanEndOfClaim(scope, cid, (options, _) => IsUpload(site, options) || options.IsExpired(latest));
    }

    /// <summary>Plans the end of those claims of the caller that a rule selects by their options and by the time of their start.</summary>
    private StateOperation[] PlanEndOfClaim(PinScope scope, Cid cid, Func<PinOptions, DateTimeOffset, bool> ends)
    {
        using var snapshot = state.CreateSnapshot();
        if (scope.Owner is { } owner)
        {
            var uploads = snapshot.Owned.ListRequests(owner, cid)
                .Where(request => ends(request.ToOwnedPin(null).Options, DateTimeOffset.UnixEpoch.AddMicroseconds(request.KeptSince)));
            return [.. uploads.Select(static request => StateOperation.Remove(request.Id.ToEntryCid()))];
        }

        return snapshot.Find(cid) is { Type: PinType.Data } shown && ClaimRule.GetOwn(shown) is { } own
            && ends(own.Options, own.KeptSince.ToDateTimeOffset())
            ? [StateOperation.Put(ClaimRule.MarkAsRequested(shown))]
            : [];
    }

    /// <summary>Commits the end of an upload that no new version takes over. The content goes unless something else keeps it.</summary>
    private async Task EndUploadAsync(PinScope scope, Cid cid, StateOperation[] end)
    {
        if (end.Length > 0)
            await pins.WriteAsync(scope, cid, [.. end, StateOperation.Review(cid)], CancellationToken.None);
    }
}
