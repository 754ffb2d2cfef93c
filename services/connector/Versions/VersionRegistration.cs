using Cluster.Connector.Healing;
using Cluster.Connector.HostedServices;
using Cluster.Connector.Stalls;
using Cluster.Hosting;
using KuboRpc;

namespace Cluster.Connector.Versions;

/// <summary>Adds the pinning of versions from each other.</summary>
internal static class VersionRegistration
{
    public static void AddVersionPinner(this ServiceBuilder service, TimeSpan pinTimeout) => service.Services.AddSingleton(parts =>
    {
        var (kubo, timeProvider) = (parts.GetRequiredService<KuboClient>(), parts.GetRequiredService<TimeProvider>());
        var health = parts.GetRequiredService<IpfsHealthWatcher>();
        var pinner = new VersionPinner(parts.GetRequiredService<StallGuard>(), kubo.GetBlockAsync, pinTimeout, timeProvider)
        {
            GetUpSince = () => health.State.Since,
        };
        parts.GetRequiredService<KnownDamage>().Found += pinner.OnDamageFound;
        return pinner;
    });
}
