using Cluster.Connector.Healing;
using Cluster.Connector.Resuming;
using Cluster.Connector.Space;
using Cluster.Hosting;
using Cluster.Model;
using KuboRpc;

namespace Cluster.Connector.Stalls;

/// <summary>Adds the help for stalled fetches.</summary>
internal static class StallRegistration
{
    public static void AddStallGuard(this ServiceBuilder service, TimeSpan pinTimeout, ILogger logger)
    {
        var consensus = service.Context.Channels.For(ServiceName.Consensus);
        var mayConnect = service.Configuration.IpfsHttp.ConnectSwarmsDelay > GoDuration.Zero;
        service.Services.AddSingleton<IStallRemedies>(parts =>
        {
            var (kubo, timeProvider) = (parts.GetRequiredService<KuboClient>(), parts.GetRequiredService<TimeProvider>());
            var stopping = parts.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
            var reconnector = mayConnect ? new SwarmReconnector(kubo, timeProvider, logger, stopping) : null;
            return new StallRemedies(kubo, parts.GetRequiredService<IBlockRepository>(), consensus, reconnector, timeProvider, logger)
            {
                Resumer = parts.GetService<PinResumer>(),
            };
        });
        service.Services.AddSingleton(parts =>
            new MeasuredRepository(parts.GetRequiredService<KuboClient>(), parts.GetRequiredService<TimeProvider>(), Random.Shared, logger)
            {
                Folders = MeasuredRepository.GetUsualFolders(service.Context),
                CollectsGarbage = service.Configuration.Replicas.GcInterval > GoDuration.Zero,
                Footprint = parts.GetService<Volunteering.RepositoryFootprint>(),
                Usage = parts.GetService<Hosting.Stores.BlockTrash>()?.Usage,
            });
        service.Services.AddSingleton(parts => new StallGuard(
            parts.GetService<PinResumer>() ?? (IKuboRepository)parts.GetRequiredService<MeasuredRepository>(),
            parts.GetRequiredService<IStallRemedies>(),
            pinTimeout,
            parts.GetRequiredService<TimeProvider>()));
    }
}
