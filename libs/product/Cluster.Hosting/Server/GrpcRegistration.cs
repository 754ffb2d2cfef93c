using System.Diagnostics.CodeAnalysis;
using Cluster.Hosting.Clients;
using Cluster.Hosting.Server;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Cluster.Hosting;

/// <summary>Adds gRPC services and clients to a plain container, so that a test can build the same parts without a server.</summary>
public static class GrpcRegistration
{
    private const DynamicallyAccessedMemberTypes ServiceMembers =
        DynamicallyAccessedMemberTypes.PublicConstructors | DynamicallyAccessedMemberTypes.PublicMethods;

    /// <summary>Adds a gRPC service, which a <see cref="ServiceHost"/> then offers with health and reflection.</summary>
    public static void AddGrpcService<[DynamicallyAccessedMembers(ServiceMembers)] TService>(this IServiceCollection services)
        where TService : class
    {
        services.AddSingleton<TService>();
        services.AddSingleton(new ServiceBinding(typeof(TService)));
    }

    /// <summary>Adds a generated client of another service of this peer, unless the container has one already.</summary>
    public static void AddServiceClient<TClient>(this IServiceCollection services, ServiceName service, Func<CallInvoker, TClient> create)
        where TClient : ClientBase =>
        services.TryAddSingleton(provider => create(provider.GetRequiredService<ServiceChannels>().For(service)));
}
