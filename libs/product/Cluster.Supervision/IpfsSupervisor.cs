using System.ComponentModel;
using System.Net.Sockets;
using Cluster.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Supervision;

/// <summary>Runs Kubo around the services of a peer: starts it first, restarts it when it ends, and stops it last.</summary>
internal sealed class IpfsSupervisor(IpfsStartInfo start, TimeProvider timeProvider, ILogger logger)
{
    private const string Operation = "starting the IPFS daemon";

    // Kubo does not watch its input as the services do. A subshell does, so Kubo also stops if this process is killed.
    // Both run in a session of their own: "kill 0" reaches only them, and Ctrl-C does not.
    private const string Launcher = """
        exec 3<&0
        { read -r _ <&3; kill 0; } >/dev/null 2>&1 &
        exec "$0" daemon --migrate=false "$@" </dev/null 3<&-
        """;

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan LastOutputTimeout = TimeSpan.FromSeconds(5);

    private volatile ServiceProcess? _process;
    private volatile string? _lastError;
    private Task _relaying = Task.CompletedTask;

    /// <summary>Runs the services once Kubo listens.</summary>
    /// <returns>Their exit code; 0 if the token is cancelled before.</returns>
    /// <exception cref="StartupException">Kubo ended before it listened.</exception>
    public async Task<int> RunAsync(Func<Task<int>> runServices, CancellationToken cancellationToken)
    {
        var first = Start() ?? throw new StartupException(Operation, "the program sh must be in the PATH");
        using var stopping = new CancellationTokenSource();
        var restarting = Task.CompletedTask;
        try
        {
            // No timeout: a large repository takes long to open.
            while (!await IsListeningAsync(cancellationToken))
            {
                if (first.Exited.IsCompleted)
                    throw new StartupException(Operation, await DescribeExitAsync(await first.Exited, cancellationToken));
                await Task.Delay(ProbeInterval, timeProvider, cancellationToken);
            }

            restarting = RestartAsync(stopping.Token);
            return await runServices();
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return 0;
        }
        finally
        {
            await stopping.CancelAsync();
            await restarting;
            await StopAsync();
            start.AfterStop();
        }
    }

    public void Kill() => _process?.Kill();

    private ServiceProcess? Start()
    {
        try
        {
            string[] arguments = ["-c", Launcher, start.Binary, .. start.Arguments];
            var process = ServiceProcess.StartDetached("sh", arguments, start.Environment);
            _relaying = RelayErrorsAsync(process.Errors);
            SupervisorLog.IpfsStarted(logger, process.Id);
            return _process = process;
        }
        catch (Win32Exception error)
        {
            SupervisorLog.IpfsNotStarted(logger, error.Message);
            return null;
        }
    }

    /// <summary>Passes Kubo's standard error on to standard output, and remembers the line that best explains an exit.</summary>
    private async Task RelayErrorsAsync(StreamReader errors)
    {
        using var reader = errors;
        while (await reader.ReadLineAsync(CancellationToken.None) is { } line)
        {
            // Advice or a stack may follow the reason.
            if (IsReason(line) || !(IsReason(_lastError) || string.IsNullOrWhiteSpace(line)))
                _lastError = line;
            try
            {
                await Console.Out.WriteLineAsync(line);
            }
            catch (IOException)
            {
                // The disk of the log is full. Kubo would block if its further lines were not read.
            }
        }

        static bool IsReason(string? line) => line?.Split(':', 2) is ["Error" or "panic" or "fatal error", _];
    }

    private async Task<string> DescribeExitAsync(int exitCode, CancellationToken cancellationToken)
    {
        // A child of a wrapper script can keep the pipe open.
        await Task.WhenAny(_relaying, Task.Delay(LastOutputTimeout, timeProvider, cancellationToken));
        return $"{start.Binary} exited with code {exitCode}: {_lastError?.Trim() ?? "it gave no reason"}";
    }

    private async Task<bool> IsListeningAsync(CancellationToken cancellationToken)
    {
        using var socket = new Socket(start.Api.AddressFamily, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(start.Api, cancellationToken);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private async Task RestartAsync(CancellationToken cancellationToken)
    {
        var policy = new RestartPolicy();
        try
        {
            while (_process is { } process)
            {
                var started = timeProvider.GetTimestamp();
                var exitCode = await process.Exited.WaitAsync(cancellationToken);
                _process = null;

                // Ends the subshell.
                process.RequestStop();
                var delay = policy.NextPause(timeProvider.GetElapsedTime(started));
                SupervisorLog.IpfsEnded(logger, process.Id, exitCode, delay.TotalMilliseconds);
                await Task.Delay(delay, timeProvider, cancellationToken);
                while (!await TryPrepareAsync(cancellationToken) || Start() is null)
                    await Task.Delay(RestartPolicy.MaxDelay, timeProvider, cancellationToken);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The services have stopped.
        }
    }

    private async Task<bool> TryPrepareAsync(CancellationToken cancellationToken)
    {
        try
        {
            await start.BeforeRestart(cancellationToken);
            return true;
        }
        catch (Exception error) when (error is StartupException or IOException or UnauthorizedAccessException or Win32Exception)
        {
            SupervisorLog.IpfsNotStarted(logger, error.Message);
            return false;
        }
    }

    private async Task StopAsync()
    {
        if (_process is not { } process)
            return;
        if (!process.Exited.IsCompleted)
            SupervisorLog.IpfsStopping(logger);
        process.RequestStop();
        try
        {
            await process.Exited.WaitAsync(StopTimeout, timeProvider);
        }
        catch (TimeoutException)
        {
            SupervisorLog.IpfsKilling(logger, process.Id);
            process.Kill();
            await process.Exited;
        }
    }
}
