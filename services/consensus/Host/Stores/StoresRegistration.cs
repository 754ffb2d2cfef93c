using Cluster.Hosting;
using Cluster.Hosting.Clocks;
using Cluster.Hosting.Workers;

namespace Cluster.Consensus.Stores;

/// <summary>Adds the parts that keep the records in the configuration directory.</summary>
internal static class StoresRegistration
{
    public static void AddStores(this ServiceBuilder service, PinsetRecorder recorder, ILogger logger)
    {
        var clock = new ClockFile(service.Context.Folder, logger);
        service.Services.AddSingleton(new ClockGuard(TimeProvider.System, clock.Read()) { Save = clock.Write });
        service.Services.AddSingleton(recorder).AddSingleton(recorder.File);
        service.Services.AddWorker<PinsetStoreWatcher>();
        if (string.IsNullOrEmpty(service.Context.Options.Variable(ServiceOptions.IpfsNetworkVariable)))
            service.Services.AddWorker<IpfsIdentityWatcher>();
    }
}
