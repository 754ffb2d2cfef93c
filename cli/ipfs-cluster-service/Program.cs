using Cluster.CommandLine;
using Cluster.Service.Commands;
using Cluster.Supervision;

namespace Cluster.Service;

/// <summary>The program <c>ipfs-cluster-service</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args)
    {
        InterruptSignal.ListenToInterrupt();
        return ConsoleProgram.RunAsync(streams => CommandLineRunner.RunAsync(ServiceProgram.Create(), args, streams, CancellationToken.None));
    }
}
