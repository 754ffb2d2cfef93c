using Cluster.CommandLine;

namespace Cluster.Ctl;

/// <summary>The program <c>ipfs-cluster-ctl</c>.</summary>
public static class Program
{
    public static Task<int> Main(string[] args) => ConsoleProgram.RunWithCleanupAsync(async (streams, cancellationToken) =>
        Pulling.DiffExitCodes.Translate(args, await CommandLineRunner.RunAsync(CtlProgram.Create(), args, streams, cancellationToken)));
}
