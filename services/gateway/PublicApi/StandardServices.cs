using Cluster.Gateway.Access;
using Cluster.Hosting.Health;
using Cluster.Hosting.Reflection;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Reflection.V1;
using Microsoft.Extensions.Hosting;
using Alpha = Cluster.Contracts.ReflectionAlpha.ServerReflection;

namespace Cluster.Gateway.PublicApi;

/// <summary>Health and reflection for the public API. Health needs no credentials, like <c>GET /health</c>.</summary>
internal static class StandardServices
{
    public static ApiService[] AddTo(ApiService[] services, IHostApplicationLifetime lifetime)
    {
        var health = new ServiceHealth();
        var catalog = new DescriptorCatalog();
        // For clients that decode the details of errors.
        catalog.Add(Google.Rpc.ErrorDetailsReflection.Descriptor);
        var reflection = new ReflectionService(catalog);
        ApiService[] all =
        [
            .. services,
            Create(Health.Descriptor, Permission.Public, binder => Health.BindService(binder, new HealthService(health, lifetime))),
            Create(ServerReflection.Descriptor, Permission.Authenticated, binder => ServerReflection.BindService(binder, reflection)),
            Create(Alpha.Descriptor, Permission.Authenticated, binder => Alpha.BindService(binder, new AlphaReflectionService(catalog))),
        ];
        health.Set(serving: true);
        foreach (var service in all)
        {
            catalog.Add(service.Descriptor);
            health.Set(service.Descriptor.FullName, serving: true);
        }

        return all;
    }

    private static ApiService Create(ServiceDescriptor descriptor, Permission permission, Action<ServiceBinderBase> bind) =>
        new(descriptor, bind) { Permission = permission };
}
