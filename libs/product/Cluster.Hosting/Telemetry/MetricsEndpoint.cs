using System.Net;
using Cluster.Contracts.V1;
using Cluster.Hosting.Clients;
using Grpc.Core;
using Libp2p;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Telemetry;

/// <summary>
/// Serves <c>/metrics</c> on the configured port: the merged pages of the five services. A service that does not respond in time is omitted. Other paths are 404.
/// </summary>
internal sealed class MetricsEndpoint(
    IPEndPoint address, ServiceName self, MetricsCollector own, ServiceChannels channels, ILoggerFactory loggers) : IHostedService, IAsyncDisposable
{
    private static readonly TimeSpan patience = TimeSpan.FromSeconds(2);

    private readonly ILogger logger = loggers.CreateLogger("observations");
    private WebApplication? web;

    /// <summary>Resolves the configured address. Of a name with several addresses, an IPv4 address is preferred, as in v1.1.6.</summary>
    /// <exception cref="StartupException">It is not a TCP address, or its name does not resolve.</exception>
    public static async Task<IPEndPoint> ResolveAsync(Multiaddr address, CancellationToken cancellationToken)
    {
        try
        {
            var endpoints = (await ListenAddressResolver.ResolveAsync(address, cancellationToken)).OfType<IPEndPoint>().ToArray();
            return endpoints.FirstOrDefault(static endpoint => endpoint.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork)
                ?? endpoints.FirstOrDefault()
                ?? throw new StartupException("setting up Metrics", $"{address} is not an address with a TCP port");
        }
        catch (IOException error)
        {
            throw new StartupException("setting up Metrics", error.Message, error);
        }
    }

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            kestrel.Listen(address, static listen => listen.Protocols = HttpProtocols.Http1);
        });
        builder.Services.AddSingleton(loggers);
        // The process has one lifetime, and it is not this one.
        builder.Services.AddSingleton<IHostLifetime, NullHostLifetime>();
        web = builder.Build();
        web.Run(HandleAsync);
        try
        {
            await web.StartAsync(cancellationToken);
        }
        catch (IOException error)
        {
            var cause = error.InnerException is AddressInUseException ? Model.ErrorText.AddressInUse : error.Message;
            throw new StartupException("setting up Metrics", $"Failed to run Prometheus /metrics endpoint: listen tcp {address}: bind: {cause}", error);
        }

        MetricsLog.Enabled(logger, $"/{(address.AddressFamily == System.Net.Sockets.AddressFamily.InterNetwork ? "ip4" : "ip6")}/{address.Address}/tcp/{address.Port}");
    }

    public Task StopAsync(CancellationToken cancellationToken) => web?.StopAsync(cancellationToken) ?? Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (web is not null)
            await web.DisposeAsync();
    }

    private async Task HandleAsync(HttpContext context)
    {
        if (context.Request.Path != "/metrics")
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            context.Response.ContentType = "text/plain; charset=utf-8";
            context.Response.Headers.XContentTypeOptions = "nosniff";
            await context.Response.WriteAsync("404 page not found\n", context.RequestAborted);
            return;
        }

        var pages = await Task.WhenAll(ServiceName.All.Select(service => PageAsync(service, context.RequestAborted)));
        context.Response.ContentType = PrometheusText.ContentType;
        await context.Response.WriteAsync(PrometheusText.Merge(pages), context.RequestAborted);
    }

    private async Task<string> PageAsync(ServiceName service, CancellationToken cancellationToken)
    {
        if (service == self)
            return own.Print();
        try
        {
            var client = new ServiceInfo.ServiceInfoClient(channels.For(service));
            var response = await client.MetricsAsync(new MetricsRequest(), deadline: DateTime.UtcNow + patience, cancellationToken: cancellationToken);
            return response.Text.ToStringUtf8();
        }
        catch (RpcException error)
        {
            MetricsLog.Missing(logger, service, error.Status.Detail);
            return "";
        }
    }

    private sealed class NullHostLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}

internal static partial class MetricsLog
{
    [LoggerMessage(EventId = 9101, Level = LogLevel.Information, Message = "stats collection enabled on {Address}")]
    public static partial void Enabled(ILogger logger, string address);

    [LoggerMessage(EventId = 9102, Level = LogLevel.Warning, Message = "could not get metrics from the {Service} service: {Reason}")]
    public static partial void Missing(ILogger logger, ServiceName service, string reason);
}
