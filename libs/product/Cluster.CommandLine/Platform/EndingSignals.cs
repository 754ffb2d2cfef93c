using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Cluster.CommandLine.Platform;

/// <summary>
/// Lets a command clean up before a signal or a broken pipe ends the program. The signal is only delayed, because a shell stops its script
/// only if the command has died by it. On Windows, SIGTERM and SIGHUP stand for a shutdown and a closed console. Thread-safe.
/// </summary>
internal sealed class EndingSignals : IDisposable
{
    private const int HangUp = 1;
    private const int Interrupt = 2;
    private const int BrokenPipe = 13;
    private const int Terminate = 15;
    private const int ShellOffset = 128;

    // STATUS_CONTROL_C_EXIT, by which the shells of Windows know that Ctrl-C has ended a program.
    private const int InterruptedOnWindows = unchecked((int)0xC000013A);

    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(5);

    // A prune may need a minute to put a file back.
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(90);

    // Programs such as timeout and npm pass one signal on twice.
    private static readonly TimeSpan MinRepeatInterval = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _ending = new();
    private readonly TaskCompletionSource _released = new();
    private readonly PosixSignalRegistration[] _registrations;
    private Cause? _cause;

    public EndingSignals() => _registrations =
    [
        PosixSignalRegistration.Create(PosixSignal.SIGINT, OnInterrupt),
        PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Delay(Terminate, ShutdownTimeout)),
        PosixSignalRegistration.Create(PosixSignal.SIGHUP, _ => Delay(HangUp, ShutdownTimeout)),
    ];

    public CancellationToken Token => _ending.Token;

    /// <summary>Ends the process by SIGPIPE, which the runtime ignores. Windows gets the code that a shell would show for it.</summary>
    public static void DieOfBrokenPipe()
    {
        if (!OperatingSystem.IsWindows())
            UnixCalls.Die(BrokenPipe);
        Environment.Exit(ShellOffset + BrokenPipe);
    }

    public void OnBrokenPipe()
    {
        if (Begin(BrokenPipe))
            _ = Task.Delay(CleanupTimeout).ContinueWith(static _ => DieOfBrokenPipe(), TaskScheduler.Default);
    }

    /// <summary>Lets a delayed signal end the process, after the command has cleaned up. Otherwise it returns the exit code.</summary>
    public async Task<int> CompleteAsync(int exitCode)
    {
        _released.TrySetResult();
        if (Volatile.Read(ref _cause) is not { Signal: var signal })
            return exitCode;
        if (signal == BrokenPipe)
            DieOfBrokenPipe();
        if (signal == Interrupt && OperatingSystem.IsWindows())
            return InterruptedOnWindows;

        // Returning from Main now would race with the signal, which cannot end the first process of a container.
        if (Environment.ProcessId != 1)
            await Task.Delay(ShutdownTimeout);
        return ShellOffset + signal;
    }

    public void Dispose()
    {
        foreach (var registration in _registrations)
            registration.Dispose();
        _ending.Dispose();
    }

    private void OnInterrupt(PosixSignalContext context)
    {
        if (Volatile.Read(ref _cause) is { } earlier && Stopwatch.GetElapsedTime(earlier.Timestamp) >= MinRepeatInterval)
            return;
        if (OperatingSystem.IsWindows())
        {
            context.Cancel = true;
            Begin(Interrupt);
        }
        else
        {
            Delay(Interrupt, CleanupTimeout);
        }
    }

    /// <summary>The runtime ends the process when a handler returns, so a command that is stuck in a write still ends.</summary>
    private void Delay(int signal, TimeSpan timeout)
    {
        Begin(signal);
        _released.Task.Wait(timeout);
    }

    private bool Begin(int signal)
    {
        // Ctrl-C reaches the whole pipeline, so the reader may be gone first. The shell must still see that signal.
        var (cause, earlier) = (new Cause(signal, Stopwatch.GetTimestamp()), Volatile.Read(ref _cause));
        if (earlier is { Signal: BrokenPipe } && signal != BrokenPipe)
            Volatile.Write(ref _cause, cause);
        if (Interlocked.CompareExchange(ref _cause, cause, null) is not null || _released.Task.IsCompleted)
            return false;
        _ = _ending.CancelAsync();
        return true;
    }

    private sealed record Cause(int Signal, long Timestamp);
}
