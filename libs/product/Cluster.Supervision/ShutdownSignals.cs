using System.Runtime.InteropServices;
using Cluster.CommandLine;

namespace Cluster.Supervision;

/// <summary>SIGINT, SIGTERM and SIGHUP: the first starts a graceful stop, the second prints a note, the third kills all services.</summary>
internal sealed class ShutdownSignals : IDisposable
{
    private readonly CancellationTokenSource stop = new();
    private readonly Action<string> say;
    private readonly Action kill;
    private readonly PosixSignalRegistration[] registrations;
    private int count;

    /// <param name="say">Writes to standard error.</param>
    /// <param name="kill">Kills all services; called at the third signal.</param>
    public ShutdownSignals(Action<string> say, Action kill)
    {
        this.say = say;
        this.kill = kill;
        ConsoleProgram.OutliveReaders();
        registrations =
        [
            PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGHUP, OnSignal),
        ];
    }

    /// <summary>Cancelled by the first signal.</summary>
    public CancellationToken Stop => stop.Token;

    public void Dispose()
    {
        foreach (var registration in registrations)
            registration.Dispose();
        stop.Dispose();
    }

    private void OnSignal(PosixSignalContext context)
    {
        context.Cancel = true;
        switch (Interlocked.Increment(ref count))
        {
            case 1:
                stop.Cancel();
                break;
            case 2:
                say("""

                    !!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!
                    Shutdown is taking too long! Press Ctrl-c again to kill the peer at once.
                    Note that this may corrupt its local state.
                    !!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!!

                    """);
                break;
            default:
                say("exiting cluster NOW");
                kill();
                break;
        }
    }
}
