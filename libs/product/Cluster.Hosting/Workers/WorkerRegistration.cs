using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Cluster.Hosting.Workers;

/// <summary>Adds workers for the service's <see cref="WorkerHost"/>.</summary>
public static class WorkerRegistration
{
    /// <summary>Adds a worker that other parts can also depend on. An earlier registration of its type is used if there is one.</summary>
    public static void AddWorker<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TWorker>(
        this IServiceCollection services)
        where TWorker : class, IWorker
    {
        services.TryAddSingleton<TWorker>();
        services.AddSingleton<IWorker>(static provider => provider.GetRequiredService<TWorker>());
    }

    /// <summary>Adds a worker that a factory creates.</summary>
    public static void AddWorker(this IServiceCollection services, Func<IServiceProvider, IWorker> create) => services.AddSingleton(create);
}
