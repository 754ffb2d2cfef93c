using Cluster.CommandLine;
using Cluster.Ctl.Platform;

namespace Cluster.Ctl;

/// <summary>The program <c>ipfs-cluster-ctl</c>.</summary>
public static class Program
{
    public static async Task<int> Main(string[] args)
    {
        using var interrupted = new CancellationTokenSource();
        Console.CancelKeyPress += (_, signal) =>
        {
            signal.Cancel = true;
            interrupted.Cancel();
        };
        await using var signals = new EndingSignals(interrupted);
        var streams = StandardStreams.FromConsole();
        using var console = OperatingSystem.IsWindows() ? new WindowsConsole() : null;
        if (console is not null && WindowsConsole.OpenPipe() is { } pipe)
            streams = streams with { OutputBytes = pipe };
        return await CommandLineRunner.RunAsync(CtlProgram.Create(), args, streams, interrupted.Token);
    }
}
