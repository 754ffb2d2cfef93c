using System.Net;
using System.Net.Sockets;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Configuration;
using Cluster.Hosting.Discovery;
using Cluster.Hosting.Health;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Logging;
using Cluster.Hosting.Reflection;
using Cluster.Hosting.Server;
using Cluster.Hosting.Telemetry;
using Cluster.Model;
using Cluster.Model.Configuration;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting;

/// <summary>Runs a service from its start to its end.</summary>
public static class ServiceHost
{
    /// <summary>Timeout of the shutdown; the supervisor waits slightly longer.</summary>
    public static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Runs a service: <c>return await ServiceHost.RunAsync(ServiceName.Tracker, args, service => { ... });</c>
    /// </summary>
    /// <param name="service">Which one.</param>
    /// <param name="arguments">The arguments of the process.</param>
    /// <param name="configure">Adds the parts. A <see cref="StartupException"/> from here or from a part's start ends the process
    /// with <see cref="StartupException.ExitCode"/> and its message on standard error.</param>
    /// <returns>The exit code: 0 after a stop in order.</returns>
    public static async Task<int> RunAsync(ServiceName service, string[] arguments, Action<ServiceBuilder> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return await RunAsync(service, arguments, builder =>
        {
            configure(builder);
            return Task.CompletedTask;
        });
    }

    /// <inheritdoc cref="RunAsync(ServiceName, string[], Action{ServiceBuilder})"/>
    public static async Task<int> RunAsync(ServiceName service, string[] arguments, Func<ServiceBuilder, Task> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        ServiceOptions? options = null;
        try
        {
            options = ServiceOptions.Read(service, arguments, ServiceOptions.ProcessEnvironment());
            using var output = LogOutput.FromEnvironment(options.Variable, TimeProvider.System, buffered: true);
            await using var application = await BuildAsync(options, output, configure, CancellationToken.None);
            return await RunAsync(application);
        }
        catch (StartupException error)
        {
            await Console.Error.WriteLineAsync(error.Message);
            StartFailureFile.Write(options, error.Message);
            return error.IsDamage ? StartupException.DamageExitCode : StartupException.ExitCode;
        }
        catch (Exception error)
        {
            var message = $"error starting the {service} service: {ErrorText.Describe(error)}";
            await Console.Error.WriteLineAsync(message);
            if (IsTemporary(error))
                return 1;
            StartFailureFile.Write(options, message);
            return StartupException.ExitCode;
        }
    }

    /// <summary>Whether another service or host was the cause, so that a restart may help.</summary>
    private static bool IsTemporary(Exception error) => error switch
    {
        Grpc.Core.RpcException or HttpRequestException or HttpIOException or TimeoutException or OperationCanceledException => true,
        SocketException socket => socket.SocketErrorCode is not (SocketError.AddressAlreadyInUse or SocketError.AddressNotAvailable or SocketError.AccessDenied),
        _ => error.InnerException is { } inner && IsTemporary(inner),
    };

    private static async Task<int> RunAsync(WebApplication application)
    {
        var context = application.Services.GetRequiredService<ServiceContext>();
        Exception? failure = null;
        var started = false;
        // Noted before the stop begins: what fails only because of the stop is none.
        var noted = new TaskCompletionSource<Exception?>(TaskCreationOptions.RunContinuationsAsynchronously);
        using var noting = application.Lifetime.ApplicationStopping.Register(() => noted.TrySetResult(Failure(application.Services)));
        try
        {
            await application.StartAsync();
            started = true;
            context.Health.SetListening();
            await application.WaitForShutdownAsync();
        }
        catch (OperationCanceledException) when (application.Lifetime.ApplicationStopping.IsCancellationRequested)
        {
            // Stopped while it started.
        }
        catch (Exception error) when (error is not StartupException && (started || application.Lifetime.ApplicationStopping.IsCancellationRequested))
        {
            failure = error;
        }

        // A caller that waits for the same signal may continue before the log message is written: the last registered callback runs first.
        if (application.Lifetime.ApplicationStopping.IsCancellationRequested)
            failure = await noted.Task ?? failure;
        if (failure is null)
            return context.ExitCode;
        ServiceHostLog.Failed(context.Logger("service"), failure, context.Options.Service);
        return 1;
    }

    /// <summary>Why one of the parts that run in the background ended, which stops the host; null when none did.</summary>
    private static Exception? Failure(IServiceProvider services) =>
        services.GetServices<IHostedService>().OfType<BackgroundService>().Select(static part => part.ExecuteTask?.Exception?.InnerException).FirstOrDefault(static e => e is not null);

    /// <summary>Builds the application of a service without starting it; for tests, which run services within their process.</summary>
    internal static async Task<WebApplication> BuildAsync(
        ServiceOptions options, LogOutput output, Func<ServiceBuilder, Task> configure, CancellationToken cancellationToken)
    {
        // The default is the working directory, which the peer's user may not read if root has started the peer.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory });
        var levels = new LogLevelSwitch(options.LogLevels);
        builder.Logging.SetMinimumLevel(LogLevel.Trace).AddProvider(new FacilityLoggerProvider(levels, output));
        // RunAsync reports what the host would log: why it cannot start, and which part failed.
        builder.Logging.AddFilter("Microsoft.Extensions.Hosting.Internal.Host", LogLevel.None);
        // The loggers are needed before the container exists; the same provider serves both.
        var loggers = LoggerFactory.Create(logging => logging.SetMinimumLevel(LogLevel.Trace).AddProvider(new FacilityLoggerProvider(levels, output)));
        var endpoints = new ServiceEndpoints(options.Folder, options.Variable);
        // This must precede the first HTTP client, and a follower fetches its configuration with one.
        ServiceChannels.FixWindowsIfLocal(endpoints);
        // The supervisor has logged the messages about the configuration.
        var (configuration, _) = await ConfigurationFile.LoadAsync(
            options.Folder,
            options.Environment,
            checkTlsFiles: options.Service == ServiceName.Gateway,
            line => ConfigurationLogWriter.Write(loggers, line, options.Supervised),
            cancellationToken);
        var consul = ConsulAgent.FromEnvironment(options.Variable, configuration.Cluster.PeerName);
        var endpoint = endpoints.Get(options.Service);
        // Others learn from Consul which port the system has chosen.
        if (consul is not null && endpoint is ServiceEndpoint.Tcp { Port: 0 } chosen)
            endpoint = chosen with { Host = IPAddress.Loopback.ToString() };
        var token = ServiceToken.Load(new ConfigurationFolder(options.Folder), options.Variable);
        var tls = ServiceTls.FromEnvironment(options.Variable, loggers.CreateLogger("service"));
        Lifetime.MemoryBudget.Current = Lifetime.MemoryBudget.Measure(configuration.Machine);
        var health = new ServiceHealth();
        var metrics = new MetricsCollector(options.Service, configuration.Metrics.EnableStats);
        // Before the channels, which pass the trace context on only if there is an exporter.
        var traces = StartTracing(options, configuration, loggers.CreateLogger("service"));
        if (traces is not null)
        {
            // The first to start is the last to stop.
            builder.Services.AddSingleton<IHostedService>(_ => traces);
            builder.Services.AddSingleton<TracingInterceptor>();
        }

        var channels = new ServiceChannels(endpoints, token, tls, consul: consul);
        var context = new ServiceContext(options, configuration, endpoints, channels, health, metrics, loggers);

        // A lone call spends most of its time on changes of threads. Streams of HTTP/2 run on the thread pool all the same, so that no service holds up a connection.
        builder.WebHost.UseSockets(static sockets => sockets.UnsafePreferInlineScheduling = true);
        // Waiting for data before taking a buffer doubles the system calls. It saves little, because a service has few connections.
        builder.Services.Configure<SocketTransportOptions>(static sockets => sockets.WaitForDataBeforeAllocatingBuffer = false);
        var listener = new ServiceListener(options.Service, endpoint, endpoints, tls, loggers.CreateLogger("service"));
        builder.WebHost.UseKestrelCore().ConfigureKestrel(listener.Configure);
        builder.Services.AddSingleton<IMemoryPoolFactory<byte>>(ConnectionMemoryPool.Shared);
        builder.Services.AddRoutingCore();
        builder.Services.AddGrpc(grpc =>
        {
            grpc.MaxReceiveMessageSize = ServiceChannels.MaxMessageSize;
            grpc.MaxSendMessageSize = ServiceChannels.MaxMessageSize;
            if (traces is not null)
                grpc.Interceptors.Add<TracingInterceptor>();
            grpc.Interceptors.Add<ExceptionInterceptor>();
        });
        builder.Services.Configure<HostOptions>(static host => host.ShutdownTimeout = ShutdownTimeout);
        builder.Services.AddSingleton(options);
        builder.Services.AddSingleton(output);
        builder.Services.AddSingleton(levels);
        builder.Services.AddSingleton<IHostLifetime, ProcessLifetime>();
        builder.Services.AddSingleton<ExceptionInterceptor>();
        builder.Services.AddSingleton(context);
        builder.Services.AddSingleton(configuration);
        builder.Services.AddSingleton(endpoints);
        builder.Services.AddSingleton(channels);
        builder.Services.AddSingleton(health);
        builder.Services.AddSingleton(metrics);
        builder.Services.AddSingleton(TimeProvider.System);
        builder.Services.AddHostedService<IdleMemoryTrimmer>();
        if (consul is not null)
        {
            builder.Services.AddSingleton<IHostedService>(provider => new ConsulRegistration(
                consul, options.Service, endpoint, provider.GetRequiredService<IServer>(), provider.GetRequiredService<IHostApplicationLifetime>(), TimeProvider.System,
                loggers.CreateLogger("service")));
        }

        var service = new ServiceBuilder(context, builder.Services);
        service.MapGrpc<HealthService>();
        service.MapGrpc<ReflectionService>();
        service.MapGrpc<AlphaReflectionService>();
        service.MapGrpc<ServiceInfoService>();
        if (options.Service == ServiceName.Gateway && configuration.Metrics.EnableStats)
            service.ServeMetrics(await MetricsEndpoint.ResolveAsync(configuration.Metrics.PrometheusEndpoint, cancellationToken));
        await configure(service);

        var application = builder.Build();
        if (endpoint is ServiceEndpoint.Tcp)
        {
            var required = token
                ?? throw new StartupException($"opening the {options.Service} endpoint {endpoint}", ServiceToken.MissingError);
            application.Use(next => http => ServiceTokenMiddleware.InvokeAsync(http, required, next));
        }

        application.UseRouting();
        application.Use(next => http => TextIdentifierMiddleware.InvokeAsync(http, next));
        service.Map(application);
        application.Lifetime.ApplicationStopping.Register(health.SetStopping);
        return application;
    }

    private static TraceExporter? StartTracing(ServiceOptions options, ClusterConfiguration configuration, ILogger logger)
    {
        if (!configuration.Tracing.EnableTracing)
            return null;
        var export = TraceExporterOptions.From(options, configuration, IdentityLoader.FindPeerId(options));

        // Every trace starts in the gateway, so its messages are enough.
        var isGateway = options.Service == ServiceName.Gateway;
        if (isGateway)
            TracingLog.Exporting(logger, export.Endpoint, export.Probability);
        return new TraceExporter(export, logger, isGateway ? LogLevel.Warning : LogLevel.Debug);
    }
}

internal static partial class ServiceHostLog
{
    [LoggerMessage(EventId = 9401, Level = LogLevel.Critical, Message = "the {Service} service failed")]
    public static partial void Failed(ILogger logger, Exception exception, ServiceName service);

    [LoggerMessage(EventId = 9402, Level = LogLevel.Information, Message = "{Text}")]
    public static partial void Stopping(ILogger logger, string text);

    [LoggerMessage(EventId = 9404, Level = LogLevel.Warning, Message = "the {Service} service listens on {Endpoint} without mutual TLS: "
        + "use https and the variables that \"ipfs-cluster-service secure-services\" prints")]
    public static partial void NoMutualTls(ILogger logger, ServiceName service, ServiceEndpoint endpoint);

    [LoggerMessage(EventId = 9405, Level = LogLevel.Warning, Message = "could not open {Socket}, listening on TCP only: {Reason}")]
    public static partial void NoSocket(ILogger logger, ServiceEndpoint socket, string reason);
}
