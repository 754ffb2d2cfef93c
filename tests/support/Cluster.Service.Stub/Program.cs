using Cluster.Contracts.V1;
using Cluster.Hosting;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

// Acts as the service whose name it is started with. STUB_<SERVICE> selects its behaviour: "refuse" cannot start, "leave" ends the peer
// once it is ready, "hang" does not stop, "crash" exits immediately, "fail" exits with 1 when it is stopped, "busy" finds its port in use.
var name = Path.GetFileName(File.ReadAllText("/proc/self/cmdline").Split('\0')[0]);
var service = ServiceName.All.Single(s => s.Executable == name);
var behaviour = Environment.GetEnvironmentVariable("STUB_" + service.Name.ToUpperInvariant());
if (behaviour == "crash")
    return 3;
return await ServiceHost.RunAsync(service, args, builder =>
{
    if (behaviour == "refuse")
        throw new StartupException($"creating the {service} stub", "it refuses");
    if (behaviour == "busy")
        throw new StartupException($"creating the {service} stub", "address already in use");
    if (service == ServiceName.Consensus)
        builder.MapGrpc<ReadyCluster>();
    if (behaviour == "fail")
        builder.Context.ExitCode = 1;
    if (behaviour == "hang")
        builder.Services.AddHostedService<HangingService>();
    if (behaviour == "leave")
        builder.Services.AddHostedService<LeavingService>();
});

internal sealed class ReadyCluster : Cluster.Contracts.V1.Cluster.ClusterBase
{
    public override Task<ReadyResponse> Ready(ReadyRequest request, ServerCallContext context) => Task.FromResult(new ReadyResponse { Ready = true });
}

internal sealed class HangingService : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.Delay(Timeout.Infinite, CancellationToken.None);
}

/// <summary>Ends the peer when the file LEAVE appears in the configuration folder.</summary>
internal sealed class LeavingService(ServiceContext context, IHostApplicationLifetime lifetime) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var seen = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var watcher = new FileSystemWatcher(context.Folder, "LEAVE") { EnableRaisingEvents = true };
        watcher.Created += (_, _) => seen.TrySetResult();
        await seen.Task.WaitAsync(stoppingToken);
        context.ExitCode = ServiceContext.PeerLeftExitCode;
        lifetime.StopApplication();
    }
}
