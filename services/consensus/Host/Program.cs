using Cluster.Hosting;

namespace Cluster.Consensus;

/// <summary>The program <c>cluster-consensus</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args) => ServiceHost.RunAsync(ServiceName.Consensus, args, ConsensusRegistration.Configure);
}
