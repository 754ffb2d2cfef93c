using System.Runtime.InteropServices;
using Cluster.CommandLine.Platform;

namespace Cluster.CommandLine;

/// <summary>
/// Runs a program with the standard streams and the signals of its process. It behaves as Unix tools do: it dies by the signal that ends
/// it, also by SIGPIPE when the reader of its output has gone, and it leaves the terminal as it was.
/// </summary>
public static class ConsoleProgram
{
    private static volatile bool _outlivesReaders;

    /// <summary>Runs a program that may die at any moment, because it has nothing to clean up.</summary>
    public static async Task<int> RunAsync(Func<StandardStreams, Task<int>> run)
    {
        using var terminal = PrepareTerminal();
        return await run(StandardStreams.FromConsole(static () =>
        {
            if (!_outlivesReaders)
                EndingSignals.DieOfBrokenPipe();
        }));
    }

    /// <summary>Runs a program whose token is cancelled by a signal or a broken pipe. It dies when it has returned.</summary>
    public static async Task<int> RunWithCleanupAsync(Func<StandardStreams, CancellationToken, Task<int>> run)
    {
        using var signals = new EndingSignals();
        int exitCode;
        using (PrepareTerminal())
            exitCode = await run(StandardStreams.FromConsole(signals.OnBrokenPipe), signals.Token);
        return await signals.CompleteAsync(exitCode);
    }

    /// <summary>Keeps the process running when its outputs lose their readers. A peer must not end with the reader of its log.</summary>
    public static void OutliveReaders() => _outlivesReaders = true;

    // After Ctrl-Z and fg, the runtime would put back the settings that the terminal had at the start, also under a pager.
    private static IDisposable PrepareTerminal() => OperatingSystem.IsWindows()
        ? new WindowsConsole()
        : PosixSignalRegistration.Create(PosixSignal.SIGCONT, static context => context.Cancel = true);
}
