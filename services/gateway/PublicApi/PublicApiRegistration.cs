using Cluster.Contracts.Api.V1;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Relay;
using Cluster.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Gateway.PublicApi;

/// <summary>The services of <c>ipfscluster.api.v1</c>.</summary>
internal static class PublicApiRegistration
{
    public static void Add(ServiceBuilder service)
    {
        service.Services.AddSingleton(provider => new Content.ContentLinks(provider.GetRequiredService<TimeProvider>()));
        service.Services.AddSingleton(provider => new PublicApiRouter(
            () => CreateServices(provider),
            () => CreatePlainRoutes(provider),
            provider.GetRequiredService<IHostApplicationLifetime>(),
            provider.GetRequiredService<TimeProvider>(),
            service.Logger("restapi")));
    }

    private static ApiService[] CreateServices(IServiceProvider provider)
    {
        var links = provider.GetRequiredService<Content.ContentLinks>();
        var peer = provider.GetRequiredService<ServiceClients>();
        var configuration = provider.GetRequiredService<ServiceContext>().Configuration;
        var pinningService = provider.GetServices<IHostedService>().OfType<HostedServices.PinningServiceHostedService>().FirstOrDefault();
        var readers = provider.GetRequiredService<ReaderAccess>();
        var kuboGateway = provider.GetRequiredService<ServiceContext>().Options.Variable(ServiceOptions.IpfsGatewayVariable);
        var relay = new MethodRelay(
            peer,
            new ContentRefreshHook(peer),
            new SiteUrlHook(configuration.RunsContentApi ? configuration.ContentApi : null),
            new LinkUrlHook(peer, configuration.RunsContentApi ? configuration.ContentApi : null, readers),
            new OverviewUrlHook(configuration, readers, () => pinningService?.Url) { KuboGatewayUrl = kuboGateway },
            new Waits.PinWaitHook(peer),
            new KeyRefreshHook(peer, provider.GetRequiredService<KeyRing>()));
        var adderLog = provider.GetRequiredService<ServiceContext>().Logger("adder");
        var folders = new Folders.FolderApi(peer, adderLog);
        var stopping = provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var resumables = new Uploads.ResumableUploads(peer, folders, adderLog, stopping);
        ApiService[] withHandlers =
        [
            new Content.ContentApi(peer, links, adderLog) { Resumables = resumables }.Service,
            new Backup.BackupApi(peer, adderLog).Service,
            new Events.EventApi(peer).Service,
            folders.Service,
            new Uploads.UploadApi(peer, provider.GetRequiredService<KeyRing>(), resumables).Service,
            new Waits.PinWaitApi(peer).Service,
        ];
        return
        [
            .. withHandlers.Select(service => service with { Relay = relay }),
            relay.CreateService(CopyService.Descriptor),
            relay.CreateService(DenialService.Descriptor),
            relay.CreateService(HandoverService.Descriptor),
            relay.CreateService(JobService.Descriptor),
            relay.CreateService(LinkService.Descriptor),
            relay.CreateService(OverviewService.Descriptor),
            relay.CreateService(PeerService.Descriptor),
            relay.CreateService(PublicAccessService.Descriptor),
            relay.CreateService(RemovedPinService.Descriptor),
            relay.CreateService(SiteService.Descriptor),
            relay.CreateService(UserService.Descriptor),
            relay.CreateService(WebhookService.Descriptor),
        ];
    }

    /// <summary>Returns the routes under <c>/api/v1/</c> that are no methods, or that replace the route of a method.</summary>
    private static Route[] CreatePlainRoutes(IServiceProvider provider) =>
    [
        .. OpenApiEndpoint.Routes,
        .. new Content.ContentRoutes(
            provider.GetRequiredService<ServiceClients>(),
            provider.GetRequiredService<Content.ContentLinks>(),
            provider.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping).Routes,
    ];
}
