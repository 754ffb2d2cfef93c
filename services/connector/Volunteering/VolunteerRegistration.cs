using Cluster.Hosting;
using KuboRpc;

namespace Cluster.Connector.Volunteering;

/// <summary>Adds the measurements by which a volunteer counts its budget in bytes of the disk.</summary>
internal static class VolunteerRegistration
{
    /// <summary>Adds nothing on any other peer.</summary>
    public static void AddVolunteering(this ServiceBuilder service, ILogger logger)
    {
        if (Volunteers.ParseBudget(service.Context.Options.Variable(Volunteers.BudgetVariable)) is not { } budget)
            return;
        var repository = Path.GetFullPath(service.Configuration.Kubo.Folder, Path.GetFullPath(service.Context.Folder));
        service.Services.AddSingleton(parts =>
        {
            var stopping = parts.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
            return new RepositoryFootprint(
                () => FileFootprint.ReadTree(repository, stopping), parts.GetRequiredService<TimeProvider>(), logger);
        });
        service.MapGrpc<ShareSizeApiService>();
        service.Services.AddSingleton(parts => new ShareSizeApiService(
            parts.GetRequiredService<KuboClient>(),
            repository,
            budget,
            parts.GetRequiredService<TimeProvider>(),
            parts.GetRequiredService<IHostApplicationLifetime>(),
            logger));
    }
}
