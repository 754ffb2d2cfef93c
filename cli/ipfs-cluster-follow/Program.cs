using Cluster.CommandLine;
using Cluster.Supervision;

namespace Cluster.Follow;

/// <summary>The program <c>ipfs-cluster-follow</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args)
    {
        InterruptSignal.ListenToInterrupt();
        return ConsoleProgram.RunAsync(
            streams => CommandLineRunner.RunAsync(FollowApplication.Create(), args, streams.HideInOutput(args), CancellationToken.None));
    }
}
