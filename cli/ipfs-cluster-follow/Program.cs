using Cluster.CommandLine;
using Cluster.Hosting.Lifetime;
using Cluster.Supervision;

namespace Cluster.Follow;

/// <summary>The program <c>ipfs-cluster-follow</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args)
    {
        IdleThreads.StopSpinning();
        InterruptSignal.ListenToInterrupt();
        return ConsoleProgram.RunAsync(
            streams => CommandLineRunner.RunAsync(FollowApplication.Create(), args, streams.HideInOutput(args), CancellationToken.None));
    }
}
