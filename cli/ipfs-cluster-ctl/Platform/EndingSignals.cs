using System.Runtime.InteropServices;

namespace Cluster.Ctl.Platform;

/// <summary>
/// Lets a command clean up before SIGTERM or SIGHUP ends the program. On Windows they stand for a shutdown and a closed console. The signal
/// is only delayed, so the parent sees the usual exit status, and a command that is stuck in a read or a write still ends.
/// </summary>
internal sealed class EndingSignals : IAsyncDisposable
{
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _cleanedUp = new();
    private readonly PosixSignalRegistration[] _registrations;
    private volatile bool _isEnding;

    public EndingSignals(CancellationTokenSource interrupted)
    {
        _registrations = [.. ((PosixSignal[])[PosixSignal.SIGTERM, PosixSignal.SIGHUP]).Select(Register)];

        PosixSignalRegistration Register(PosixSignal signal) => PosixSignalRegistration.Create(signal, context =>
        {
            _isEnding = true;
            _ = interrupted.CancelAsync();
            _cleanedUp.Task.Wait(CleanupTimeout);
        });
    }

    public async ValueTask DisposeAsync()
    {
        _cleanedUp.TrySetResult();

        // Returning from Main now would race with the signal for the exit status.
        if (_isEnding)
            await Task.Delay(CleanupTimeout);
        foreach (var registration in _registrations)
            registration.Dispose();
    }
}
