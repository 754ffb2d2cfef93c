using Cluster.Gateway.Clients;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Model.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Gateway.Access;

/// <summary>Adds the keys of the cluster to the gateway.</summary>
internal static class AccessRegistration
{
    public static void Add(ServiceBuilder service)
    {
        service.Services.AddSingleton<KeyRing>();
        service.Services.AddSingleton(provider => new ReaderAccess(
            service.Configuration,
            new(service.Configuration, IpfsNetworkProbe.Create(service.Context, provider.GetRequiredService<TimeProvider>())),
            provider.GetRequiredService<KeyRing>()));
        service.Services.AddHostedService(provider =>
            new KeyWatcher(provider.GetRequiredService<ServiceClients>(), provider.GetRequiredService<KeyRing>(), service.Logger("restapi"))
            {
                OpenWarning = DescribePartlyOpen(service.Configuration),
                GatewayNeedsKey = service.Configuration.ContentNeedsKey,
                IsFollower = service.Configuration.Cluster.FollowerMode,
            });
        service.Services.AddHostedService(provider => new KeyUseReporter(
            provider.GetRequiredService<ServiceClients>(), provider.GetRequiredService<KeyRing>().Uses, service.Logger("restapi")));
    }

    /// <summary>Returns null unless one running API has passwords and another has none.</summary>
    private static string? DescribePartlyOpen(ClusterConfiguration configuration)
    {
        (string Name, bool Runs, bool IsOpen)[] apis =
        [
            ("api.restapi", configuration.RunsRestApi, configuration.RestApi.BasicAuthCredentials is null),
            ("api.ipfsproxy", configuration.RunsIpfsProxy, configuration.IpfsProxy.BasicAuthCredentials is null),
            ("api.pinsvcapi", configuration.RunsPinSvcApi, configuration.PinSvcApi.BasicAuthCredentials is null),
        ];
        var byOpen = apis.Where(api => api.Runs).ToLookup(api => api.IsOpen, api => api.Name);
        var closed = string.Join(" and ", byOpen[false]);
        var open = string.Join(" and ", byOpen[true]);
        return byOpen.Count == 2 ? $"passwords protect {closed}, but everybody who can connect may pin and unpin through {open}" : null;
    }
}
