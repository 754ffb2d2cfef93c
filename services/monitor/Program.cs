using Cluster.Hosting;

namespace Cluster.Monitor;

/// <summary>The program <c>cluster-monitor</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args) => ServiceHost.RunAsync(ServiceName.Monitor, args, MonitorRegistration.AddAsync);
}
