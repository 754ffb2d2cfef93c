using Cluster.Hosting;
using Cluster.Hosting.Lifetime;

namespace Cluster.Monitor;

/// <summary>The program <c>cluster-monitor</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args)
    {
        IdleThreads.StopSpinning();
        return ServiceHost.RunAsync(ServiceName.Monitor, args, MonitorRegistration.AddAsync);
    }
}
