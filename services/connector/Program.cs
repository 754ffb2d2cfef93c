using Cluster.Hosting;

namespace Cluster.Connector;

/// <summary>The program <c>cluster-connector</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args)
    {
        // This service mostly waits for the IPFS daemon, and an idle thread that spins takes a core from it. The thread pool reads the
        // setting once, when it is first used.
        AppContext.SetData("System.Threading.ThreadPool.UnfairSemaphoreSpinLimit", "0");
        return ServiceHost.RunAsync(ServiceName.Connector, args, ConnectorRegistration.Add);
    }
}
