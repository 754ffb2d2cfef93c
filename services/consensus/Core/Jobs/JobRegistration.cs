using Cluster.Hosting.Workers;
using Cluster.Pinset;

namespace Cluster.Consensus.Jobs;

/// <summary>Adds the runner of long jobs. A feature adds its own kinds of jobs as an <see cref="IJobHandler"/>.</summary>
internal static class JobRegistration
{
    public static void AddJobs(this IServiceCollection services)
    {
        services.AddSingleton(static provider => new JobStore(provider.GetRequiredService<PinStore>().Database));
        services.AddSingleton<JobRunner>();
        services.AddWorker<JobWorker>();
    }
}
