using Cluster.Hosting;
using Cluster.Tracker.Deletion;
using Cluster.Tracker.HostedServices;
using Cluster.Tracker.Services;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tracker;

/// <summary>The program <c>cluster-tracker</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args) => ServiceHost.RunAsync(ServiceName.Tracker, args, async service =>
    {
        var parts = await TrackerFactory.OpenAsync(service.Context, TimeProvider.System, CancellationToken.None);
        service.MapGrpc<CopyReportApiService>();
        service.MapGrpc<KeptRootApiService>();
        service.MapGrpc<TrackerService>();
        service.MapGrpc<SpareApiService>();
        service.MapGrpc<Space.SpaceApiService>();
        service.MapGrpc<ScrubApiService>();
        service.MapGrpc<GraceApiService>();
        service.MapGrpc<SizeApiService>();
        service.MapGrpc<CopyApiService>();
        service.MapGrpc<HeldCopyApiService>();
        service.AnnounceStop("pintracker", "stopping StatelessPinTracker");
        service.Services.AddSingleton(parts.Reports);
        service.Services.AddSingleton(parts.KeptRoots);
        service.Services.AddSingleton(parts.Service);
        service.Services.AddSingleton(parts.Spare);
        service.Services.AddSingleton(parts.Space);
        service.Services.AddSingleton(parts.Scrubs);
        service.Services.AddSingleton(new GraceApiService(parts.Tracker, parts.Removed));
        service.Services.AddSingleton(new SizeApiService(parts.Tracker));
        service.Services.AddSingleton(parts.Copies);
        service.Services.AddSingleton(new HeldCopyApiService(parts.Tracker));
        service.Services.AddSingleton(_ => parts);
        service.Services.AddHostedService<TrackerWorker>();
    });
}
