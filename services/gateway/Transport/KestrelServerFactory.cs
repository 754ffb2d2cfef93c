using System.Diagnostics;
using Cluster.Hosting.Server;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;

namespace Cluster.Gateway.Transport;

/// <summary>Creates Kestrel servers without a web host, middleware or routing. Each API has its own server, because limits and timeouts are
/// set per server.</summary>
internal sealed class KestrelServerFactory : IWebHostBuilder
{
    private readonly ServiceCollection services = [];

    private KestrelServerFactory()
    {
    }

    public static ServiceProvider Build(
        Action<KestrelServerOptions> configure, bool runsInline, StreamTransport[] transports, DiagnosticListener diagnostics, ILoggerFactory loggers)
    {
        var builder = new KestrelServerFactory();
        builder.services.AddSingleton(loggers);
        builder.services.AddSingleton(typeof(ILogger<>), typeof(Logger<>));
        builder.services.AddSingleton<DiagnosticSource>(diagnostics);
        builder.services.AddSingleton(diagnostics);
        builder.services.AddMetrics();
        builder.services.AddSingleton<IHostEnvironment>(new HostingEnvironment { ApplicationName = "cluster-gateway", EnvironmentName = Environments.Production, ContentRootPath = AppContext.BaseDirectory });
        builder.services.AddOptions();
        builder.UseKestrelCore().UseKestrelHttpsConfiguration();
        // The default lets each connection hold 1 MiB before any budget is asked.
        builder.services.Configure<SocketTransportOptions>(static sockets => sockets.MaxReadBufferSize = 64 * 1024);
        builder.services.Configure<SocketTransportOptions>(sockets => sockets.UnsafePreferInlineScheduling = runsInline);
        // Added to the socket transport; the server asks each transport which endpoints it supports.
        foreach (StreamTransport transport in transports) builder.services.AddSingleton<IConnectionListenerFactory>(transport);
        builder.services.AddSingleton<IMemoryPoolFactory<byte>>(ConnectionMemoryPool.Shared);
        builder.services.Configure(configure);
        return builder.services.BuildServiceProvider();
    }

    public IWebHostBuilder ConfigureServices(Action<IServiceCollection> configureServices)
    {
        configureServices(services);
        return this;
    }

    public IWebHostBuilder ConfigureServices(Action<WebHostBuilderContext, IServiceCollection> configureServices)
    {
        configureServices(new WebHostBuilderContext(), services);
        return this;
    }

#pragma warning disable ASPDEPR008 // the interface asks for it
    public IWebHost Build() => throw new NotSupportedException("only the services are used");
#pragma warning restore ASPDEPR008

    public IWebHostBuilder ConfigureAppConfiguration(Action<WebHostBuilderContext, IConfigurationBuilder> configureDelegate) => this;

    public string? GetSetting(string key) => null;

    public IWebHostBuilder UseSetting(string key, string? value) => this;
}
