using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Clients;
using Cluster.Model.Configuration;
using Grpc.Core;

namespace Cluster.Gateway.PublicApi.Sites;

/// <summary>Relays <c>SiteService</c> to consensus, which confines a user with the role <c>pin</c> to the sites that it owns.</summary>
/// <param name="peer">The other services.</param>
/// <param name="gateway">The settings of the local content gateway; null if it is off.</param>
internal sealed class SiteApi(ServiceClients peer, ContentApiSection? gateway) : SiteService.SiteServiceBase
{
    public ApiService Service => new(SiteService.Descriptor, binder => SiteService.BindService(binder, this));

    public override async Task<Site> CreateSite(CreateSiteRequest request, ServerCallContext context) =>
        WithUrl(await RelayAsync(options => peer.Sites.CreateSiteAsync(request, options), context));

    public override async Task<ListSitesResponse> ListSites(ListSitesRequest request, ServerCallContext context)
    {
        var list = await RelayAsync(options => peer.Sites.ListSitesAsync(request, options), context);
        return new() { Sites = { list.Sites.Select(WithUrl) } };
    }

    public override async Task<Site> GetSite(GetSiteRequest request, ServerCallContext context) =>
        WithUrl(await RelayAsync(options => peer.Sites.GetSiteAsync(request, options), context));

    public override async Task<Site> UpdateSite(UpdateSiteRequest request, ServerCallContext context) =>
        WithUrl(await RelayAsync(options => peer.Sites.UpdateSiteAsync(request, options), context));

    public override Task<DeleteSiteResponse> DeleteSite(DeleteSiteRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Sites.DeleteSiteAsync(request, options), context);

    public override Task<SiteVersion> PublishSite(PublishSiteRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Sites.PublishSiteAsync(request, options), context);

    public override Task<SiteVersion> RollBackSite(RollBackSiteRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Sites.RollBackSiteAsync(request, options), context);

    public override Task<ListSiteVersionsResponse> ListSiteVersions(ListSiteVersionsRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Sites.ListSiteVersionsAsync(request, options), context);

    public override Task<SiteVersion> GetSiteVersion(GetSiteVersionRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Sites.GetSiteVersionAsync(request, options), context);

    public override Task<SiteVersion> DeleteSiteVersion(DeleteSiteVersionRequest request, ServerCallContext context) =>
        RelayAsync(options => peer.Sites.DeleteSiteVersionAsync(request, options), context);

    private Site WithUrl(Site site)
    {
        site.Url = SiteUrlBuilder.Build(gateway, site.Name, site.Hosts.FirstOrDefault());
        return site;
    }

    private Task<T> RelayAsync<T>(Func<CallOptions, AsyncUnaryCall<T>> send, ServerCallContext context) =>
        peer.UnaryAsync(context.Method, send, ServiceClients.CallDeadline, context.CancellationToken);
}
