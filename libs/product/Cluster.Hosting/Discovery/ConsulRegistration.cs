using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Discovery;

/// <summary>
/// Keeps this service registered in Consul while it listens, also when the agent restarts. A check ends the registration of a killed service. Sessions would add
/// locks only: the folder of a peer has its own, and a killed service could not be replaced before its session ends.
/// </summary>
internal sealed class ConsulRegistration(
    ConsulAgent consul, ServiceName service, ServiceEndpoint endpoint, IServer server, IHostApplicationLifetime application, TimeProvider clock, ILogger logger) : BackgroundService
{
    /// <summary>A service that does not renew its check for so long is not given to others any more.</summary>
    private static readonly TimeSpan timeToLive = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan interval = timeToLive / 3;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = application.ApplicationStarted.Register(started.SetResult);
        var startTime = clock.GetUtcNow();
        using var timer = new PeriodicTimer(interval, clock);
        try
        {
            await started.Task.WaitAsync(stoppingToken);
            var (host, port) = Address();
            var isRegistered = false;
            do
            {
                try
                {
                    if (isRegistered && await consul.PassAsync(service, stoppingToken))
                        continue;
                    await consul.RegisterAsync(service, host, port, startTime, timeToLive, stoppingToken);
                    isRegistered = true;
                }
                catch (Exception error) when (error is HttpRequestException || error is OperationCanceledException && !stoppingToken.IsCancellationRequested)
                {
                    ConsulLog.NotRegistered(logger, service, error.Message);
                }
            }
            while (await timer.WaitForNextTickAsync(stoppingToken));
        }
        catch (OperationCanceledException)
        {
            // The service stops.
        }
    }

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);
        try
        {
            await consul.DeregisterAsync(service, cancellationToken);
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
        {
            // The check expires by itself.
            ConsulLog.NotDeregistered(logger, service, error.Message);
        }
    }

    /// <summary>The configured address; without one, the port that the system chose.</summary>
    private (string Host, int Port) Address()
    {
        // A service without an address has that of its node.
        if (endpoint is ServiceEndpoint.Tcp { Port: > 0 } tcp)
            return (tcp.IsWildcard ? "" : tcp.Host, tcp.Port);
        var bound = new Uri(server.Features.Get<IServerAddressesFeature>()!.Addresses.First());
        return (endpoint is ServiceEndpoint.Tcp { Host: var host } ? host : IPAddress.Loopback.ToString(), bound.Port);
    }
}

internal static partial class ConsulLog
{
    [LoggerMessage(EventId = 9501, Level = LogLevel.Warning, Message = "could not register the {Service} service in Consul, retrying: {Reason}")]
    public static partial void NotRegistered(ILogger logger, ServiceName service, string reason);

    [LoggerMessage(EventId = 9502, Level = LogLevel.Debug, Message = "could not remove the {Service} service from Consul: {Reason}")]
    public static partial void NotDeregistered(ILogger logger, ServiceName service, string reason);
}
