using Cluster.Consensus.Copies;
using Cluster.Consensus.Replication;
using Cluster.Contracts.Api.V1;
using Cluster.Hosting.Workers;
using Grpc.Core;
using Ipld;
using Records = Cluster.Pinset.SystemRecords;

namespace Cluster.Consensus.Sites;

/// <summary>The contract <c>ipfscluster.api.v1.SiteService</c>. The gateway checks the caller's role and relays it.</summary>
internal sealed class SiteApiService(
    SiteStore sites, SiteAdministration administration, SitePublisher publisher, SiteMapper mapper, VersionCopies copies,
    VersionChecker checker, IConsensus consensus, ISiteNames names, CopyWaiter waiter, ClusterOptions options, TimeProvider timeProvider)
    : SiteService.SiteServiceBase
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);

    public override async Task<Site> CreateSite(CreateSiteRequest request, ServerCallContext context) =>
        await DescribeWithNameAsync(await administration.CreateAsync(context.GetScope(), request, context.CancellationToken), context);

    public override async Task<ListSitesResponse> ListSites(ListSitesRequest request, ServerCallContext context)
    {
        var mayLag = await consensus.SynchronizeForReadAsync(context.CancellationToken) == Freshness.MayLag;
        var catalog = sites.Catalog;
        var scope = context.GetScope();
        var visible = catalog.Sites.Where(site => SiteStore.IsVisible(scope, site)).OrderBy(site => site.Name, StringComparer.Ordinal);
        return new ListSitesResponse { Sites = { visible.Select(site => mapper.ToMessage(catalog, site)) } }.WithLag(mayLag);
    }

    public override async Task<Site> GetSite(GetSiteRequest request, ServerCallContext context)
    {
        var (site, mayLag) = await sites.ReadAsync(context.GetScope(), request.Name, context.CancellationToken);
        return Describe(site).WithLag(mayLag);
    }

    public override async Task<Site> UpdateSite(UpdateSiteRequest request, ServerCallContext context)
    {
        var site = await administration.UpdateAsync(context.GetScope(), request, context.CancellationToken);
        var message = await DescribeWithNameAsync(site, context);
        if (request.Style != SiteStyle.Unspecified)
            message.Warnings.Add(await WarnOfStyleAsync(site, context.CancellationToken));
        return message;
    }

    public override async Task<DeleteSiteResponse> DeleteSite(DeleteSiteRequest request, ServerCallContext context) =>
        new() { RemovedVersions = await administration.DeleteAsync(context.GetScope(), request.Name, context.CancellationToken) };

    public override async Task<SiteVersion> PublishSite(PublishSiteRequest request, ServerCallContext context)
    {
        var draft = new VersionDraft(request.ValidateOnly ? default : ParseCid(request.Cid))
        {
            Message = request.Message,
            IsPreview = request.Preview || request.PreviewName.Length > 0,
            PreviewName = request.PreviewName,
            SkipsBadRules = request.SkipBadRules,
            EndsUpload = request.EndUpload,
        };
        if (request.ValidateOnly)
        {
            await publisher.ValidateAsync(context.GetScope(), request.Name, draft, context.CancellationToken);
            return new();
        }

        var publishing = publisher.PublishAsync(context.GetScope(), request.Name, draft, context.CancellationToken);
        var message = await DescribeAsync(publishing);

        // People publish a site again when it is broken. An upload has had its copies hashed already, but a bare CID has not.
        if (await publishing is { IsUnchanged: true, Version.IsWaiting: false } same && !request.EndUpload
            && !await waiter.WaitWhileHashingAsync(CreateGoal(same.Version), context.CancellationToken))
        {
            message.Warnings.Add(
                $"the holders have not finished hashing this version, so it may be damaged: see 'status {same.Version.Cid}' later");
        }

        return message;
    }

    public override Task<SiteVersion> RollBackSite(RollBackSiteRequest request, ServerCallContext context) =>
        DescribeAsync(publisher.RollBackAsync(context.GetScope(), request.Name, request.Version, context.CancellationToken));

    public override Task<SiteVersion> PromoteSite(PromoteSiteRequest request, ServerCallContext context) =>
        DescribeAsync(publisher.PromoteAsync(context.GetScope(), request.Name, request.Version, context.CancellationToken));

    public override async Task<ListSiteVersionsResponse> ListSiteVersions(ListSiteVersionsRequest request, ServerCallContext context)
    {
        var (site, mayLag) = await sites.ReadAsync(context.GetScope(), request.Name, context.CancellationToken);
        var catalog = sites.Catalog;
        var versions = catalog.GetVersions(site.Id);
        var list = new ListSiteVersionsResponse { Versions = { versions.Select(version => mapper.ToMessage(catalog, version)) } };
        var rolledBack = RollbackRule.ListRolledBack(versions);
        foreach (var version in list.Versions)
            version.RolledBack = version is { State: SiteVersionState.Live, Served: false } && rolledBack.Contains(version.Number);
        return list.WithLag(mayLag);
    }

    public override async Task<SiteVersion> GetSiteVersion(GetSiteVersionRequest request, ServerCallContext context)
    {
        var (site, mayLag) = await sites.ReadAsync(context.GetScope(), request.Name, context.CancellationToken);

        // Behind a load balancer, the version may have been published through another peer a moment ago.
        if (VersionRule.Find(sites.Catalog.GetVersions(site.Id), request.Version) is null)
            await sites.CatchUpAsync(context.CancellationToken);
        if (request.Wait)
            await WaitAsync(site, request.Version, context.CancellationToken);
        var version = publisher.GetVersion(site, request.Version);
        var message = Describe(version).WithLag(mayLag);
        if (message.State == SiteVersionState.Waiting && await copies.CountAsync([version], context.CancellationToken) is [var progress])
        {
            var obstacle = checker.FindObstacle(version) ?? progress.Error;
            message.Reason = $"{progress.Good} of {progress.Needed} copies" + (obstacle is null ? string.Empty : $": {obstacle}");
        }

        return message;
    }

    public override async Task<SiteVersion> DeleteSiteVersion(DeleteSiteVersionRequest request, ServerCallContext context) =>
        Describe(await publisher.DeleteAsync(context.GetScope(), request.Name, request.Version, context.CancellationToken));

    /// <exception cref="ClusterException">The text is no CID.</exception>
    internal static Cid ParseCid(string text) => Cid.TryParse(text, out var cid, out _)
        ? cid
        : throw new ClusterException(ClusterErrorKind.InvalidArgument, $"\"{SiteSettingsRule.Shorten(text)}\" is not a CID");

    private Site Describe(Records.Site site) => mapper.ToMessage(sites.Catalog, site);

    private SiteVersion Describe(Records.SiteVersion version) => mapper.ToMessage(sites.Catalog, version);

    private async Task<SiteVersion> DescribeAsync(Task<Publication> publishing)
    {
        var (version, isUnchanged) = await publishing;
        var message = Describe(version);
        message.Unchanged = isUnchanged;
        return message;
    }

    /// <summary>A new style applies to the served version at once, although that was checked for the former one.</summary>
    private async Task<IEnumerable<string>> WarnOfStyleAsync(Records.Site site, CancellationToken cancellationToken) =>
        sites.Catalog.GetServed(site.Id) is { } served && served.HasWebStyle != site.HasWebStyle
        && await copies.CountAsync([served], cancellationToken) is [var progress]
            ? await checker.CheckStyleAsync(site, served, progress.Holders, cancellationToken)
            : [];

    private async Task<Site> DescribeWithNameAsync(Records.Site site, ServerCallContext context)
    {
        await names.WaitForNameAsync(site, context.CancellationToken);
        return Describe(site);
    }

    private async Task WaitAsync(Records.Site site, string version, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(WaitTimeout, timeProvider, cancellationToken);
        try
        {
            for (var now = sites.Catalog; VersionRule.Find(now.GetVersions(site.Id), version) is { IsWaiting: true }; now = sites.Catalog)
                await now.WhenReplaced.WaitAsync(deadline.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The caller gets the version as it is, and may ask again.
        }
    }

    private CopyGoal CreateGoal(Pinset.SystemRecords.SiteVersion version)
    {
        using var snapshot = consensus.State.CreateSnapshot();
        var required = Math.Max(1, snapshot.Requests.FindRequest(version.Id)?.Replication.Minimum ?? 0);
        var rule = new CopyRule(required, HasAllBlocks: false, new TrustPolicy(consensus, options).CountsCopiesOf);
        return new(version.Cid, ProofKind.Hashed, rule);
    }
}
