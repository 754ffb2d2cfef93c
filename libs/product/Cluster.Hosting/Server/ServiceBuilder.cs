using System.Diagnostics.CodeAnalysis;
using System.Net;
using Cluster.Hosting.Health;
using Cluster.Hosting.Reflection;
using Cluster.Hosting.Server;
using Cluster.Hosting.Telemetry;
using Cluster.Model.Configuration;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting;

/// <summary>Configures a service: its components and its gRPC services.</summary>
public sealed class ServiceBuilder
{
    private readonly List<ServiceBinding> grpcServices = [];
    private readonly List<(string Facility, string Text)> announcements = [];

    internal ServiceBuilder(ServiceContext context, IServiceCollection services)
    {
        Context = context;
        Services = services;
        services.AddSingleton(_ =>
        {
            var catalog = new DescriptorCatalog();
            grpcServices.ForEach(service => catalog.Add(service.GetDescriptor()));
            return catalog;
        });
        services.AddSingleton(provider => new GrpcMethods(grpcServices, provider));
        services.AddSingleton<IServiceMethodProvider<GrpcMethods>>(static provider => provider.GetRequiredService<GrpcMethods>());
    }

    /// <summary>Name, folder, channels, logs.</summary>
    public ServiceContext Context { get; }

    /// <summary>The parts. <see cref="IHostedService"/>s start before the endpoint listens and stop after it closed.</summary>
    public IServiceCollection Services { get; }

    /// <summary>A logger of a facility.</summary>
    public ILogger Logger(string facility) => Context.Logger(facility);

    /// <summary>Adds a log message for the start of the shutdown, as v1.1.6 has one for each component.</summary>
    public void AnnounceStop(string facility, string text) => announcements.Add((facility, text));

    /// <summary>Offers a gRPC service, with health and reflection. One object serves all calls.</summary>
    public void MapGrpc<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.PublicMethods)] TService>()
        where TService : class => Services.AddGrpcService<TService>();

    /// <summary>The loaded configuration.</summary>
    public ClusterConfiguration Configuration => Context.Configuration;

    /// <summary>Serves the metrics of all services on a port, for the one process that does.</summary>
    internal void ServeMetrics(IPEndPoint address) => Services.AddSingleton<IHostedService>(provider => new MetricsEndpoint(
        address, Context.Options.Service, Context.Metrics, Context.Channels, provider.GetRequiredService<ILoggerFactory>()));

    internal void Map(WebApplication application)
    {
        grpcServices.AddRange(application.Services.GetServices<ServiceBinding>());
        grpcServices.ForEach(service => Context.Health.Add(service.Methods[0].ServiceName));
        application.MapGrpcService<GrpcMethods>();
        foreach (var (facility, text) in announcements)
            application.Lifetime.ApplicationStopping.Register(() => ServiceHostLog.Stopping(Logger(facility), text));
    }
}
