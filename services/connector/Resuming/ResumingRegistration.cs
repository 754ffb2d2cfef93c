using Cluster.Connector.Deletion;
using Cluster.Connector.Healing;
using Cluster.Connector.Space;
using Cluster.Connector.Uploads;
using Cluster.Hosting;
using Cluster.Hosting.Stores;
using KuboRpc;

namespace Cluster.Connector.Resuming;

/// <summary>Adds the continuing of interrupted fetches. It needs the <see cref="BlockFolder"/> of the peer's own Kubo.</summary>
internal static class ResumingRegistration
{
    private const string ListFileName = "long-fetches";

    public static void AddPinResumer(this ServiceBuilder service, BlockFolder folder, TimeSpan pinTimeout, ILogger logger) =>
        service.Services.AddSingleton(parts => new PinResumer(
            parts.GetRequiredService<MeasuredRepository>(),
            new ResumingKubo(parts.GetRequiredService<KuboClient>(), folder, parts.GetRequiredService<ContentHealer>(), pinTimeout),
            new LongFetches(Path.Combine(service.Context.Folder, ListFileName), logger),
            parts.GetRequiredService<UploadRecords>(),
            parts.GetRequiredService<Deleter>(),
            parts.GetRequiredService<TimeProvider>(),
            logger));
}
