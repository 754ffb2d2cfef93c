using Cluster.Hosting;
using Cluster.Hosting.Lifetime;

namespace Cluster.Connector;

/// <summary>The program <c>cluster-connector</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args)
    {
        // This service mostly waits for the IPFS daemon, and an idle thread that spins takes a core from it.
        IdleThreads.StopSpinning();
        return ServiceHost.RunAsync(ServiceName.Connector, args, ConnectorRegistration.Add);
    }
}
