using System.Diagnostics.Metrics;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;
using Cluster.Monitor.Clients;
using Cluster.Monitor.HostedServices;
using Cluster.Monitor.Metrics;
using Cluster.Monitor.Series;
using Cluster.Monitor.Services;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ConnectorClient = Cluster.Contracts.V1.Connector.ConnectorClient;
using FiguresClient = Cluster.Contracts.V1.FiguresService.FiguresServiceClient;
using TrackerClient = Cluster.Contracts.V1.Tracker.TrackerClient;

namespace Cluster.Monitor;

/// <summary>Puts the monitor together.</summary>
internal static class MonitorRegistration
{
    /// <summary>Adds the parts to a service.</summary>
    public static async Task AddAsync(ServiceBuilder service)
    {
        var settings = MonitorOptions.From(service.Configuration, await IdentityLoader.LoadPeerIdAsync(service.Context, TimeProvider.System, CancellationToken.None));
        var logger = service.Logger(MonitorLog.Facility);
        service.AnnounceStop(MonitorLog.Facility, "stopping Monitor");
        var connector = new ConnectorClient(service.Context.Channels.For(ServiceName.Connector));
        var tracker = new TrackerClient(service.Context.Channels.For(ServiceName.Tracker));
        service.Services.AddSingleton(_ => new Meter("cluster-monitor"));
        service.Services.AddSingleton<PeerMonitor>();
        service.Services.AddSingleton(parts => new MonitorWorker(
            settings,
            parts.GetRequiredService<PeerMonitor>(),
            new IpfsHealthWatcher(connector, parts.GetRequiredService<TimeProvider>(), logger),
            new InformerDataSource(connector, tracker, service.Logger(MonitorLog.DiskFacility)),
            parts.GetRequiredService<Meter>(),
            parts.GetRequiredService<TimeProvider>(),
            logger));
        service.Services.AddHostedService(parts => parts.GetRequiredService<MonitorWorker>());
        service.Services.AddSingleton(parts => new SeriesWorker(
            async cancellationToken => await new FiguresClient(service.Context.Channels.For(ServiceName.Consensus))
                .GetFiguresAsync(new(), null, DateTime.UtcNow + (SeriesStore.Interval / 2), cancellationToken),
            Path.Combine(service.Context.Folder, "sample-series"),
            parts.GetRequiredService<TimeProvider>(),
            logger));
        service.Services.AddHostedService(parts => parts.GetRequiredService<SeriesWorker>());
        service.MapGrpc<SeriesApiService>();
        service.MapGrpc<MonitorService>();
        service.Services.AddSingleton(parts => new MonitorService(
            parts.GetRequiredService<PeerMonitor>(),
            parts.GetRequiredService<MonitorWorker>(),
            parts.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping));
    }
}
