using System.ComponentModel;
using Cluster.Hosting;
using Cluster.Hosting.Lifetime;
using Cluster.Hosting.Stores;
using Microsoft.Extensions.Logging;

namespace Cluster.Supervision;

/// <summary>
/// Runs the five services of a peer: starts them together, restarts one that ends, and stops them in v1.1.6's order. A service that cannot start
/// (<see cref="StartupException.ExitCode"/>) before the peer was ready stops the whole peer. Later it is restarted, because a partly working peer is
/// better than none.
/// </summary>
internal sealed class Supervisor
{
    /// <summary>The APIs first, so that no new requests arrive; the tracker last, because it records results of the others.</summary>
    private static readonly ServiceName[] stopOrder =
        [ServiceName.Gateway, ServiceName.Consensus, ServiceName.Monitor, ServiceName.Connector, ServiceName.Tracker];

    /// <summary>Slightly longer than the graceful stop of a service.</summary>
    private static readonly TimeSpan stopLimit = ServiceHost.ShutdownTimeout + TimeSpan.FromSeconds(3);

    private readonly IReadOnlyDictionary<string, string> environment;
    private readonly ReadinessCheck readiness;
    private readonly LivenessCheck liveness;
    private readonly SystemdNotifier systemd;
    private readonly ILogger service;
    private readonly ILogger cluster;
    private readonly TimeProvider clock;
    private readonly Dictionary<ServiceName, ServiceProcess> running = [];
    private readonly Lock gate = new();
    private readonly TaskCompletionSource<int> ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool ready;
    private volatile bool departureFailed;

    /// <param name="environment">Environment of the services.</param>
    /// <param name="readiness">Waits until the peer is ready.</param>
    /// <param name="liveness">Checks that the services respond, for systemd's watchdog.</param>
    /// <param name="systemd">Notified of readiness, life and stop.</param>
    /// <param name="loggers">Creates the loggers.</param>
    /// <param name="clock">Measures how long services run.</param>
    public Supervisor(
        IReadOnlyDictionary<string, string> environment,
        ReadinessCheck readiness,
        LivenessCheck liveness,
        SystemdNotifier systemd,
        ILoggerFactory loggers,
        TimeProvider clock)
    {
        this.environment = environment;
        this.readiness = readiness;
        this.liveness = liveness;
        this.systemd = systemd;
        this.clock = clock;
        service = loggers.CreateLogger("service");
        cluster = loggers.CreateLogger("cluster");
    }

    /// <summary>Whether consensus needs time to move copies away before it stops.</summary>
    public bool LeavesOnShutdown { get; init; }

    /// <summary>The stores to watch; null for none.</summary>
    public StoreCheck? Stores { get; init; }

    /// <summary>The error of a store whose loss has ended the peer.</summary>
    public StartupException? LostStore { get; private set; }

    /// <summary>Called when the peer is ready.</summary>
    public Action? OnReady { get; init; }

    /// <summary>Called after the log has said that the peer is ready.</summary>
    public Action? OnAnnounced { get; init; }

    /// <summary>Why the supervisor itself gave the start up; null if it did not.</summary>
    public string? StartFailure { get; private set; }

    /// <summary>Runs until <paramref name="stop"/>, or until a service ends the peer.</summary>
    /// <returns>The exit code: 0 after a stop or when the peer left its cluster, 1 when it could not start, 65 when its data is damaged.
    /// It is also 1 when the peer was to leave its cluster at this stop and did not complete that.</returns>
    public async Task<int> RunAsync(CancellationToken stop)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var keeping = ServiceName.All.Select(name => SuperviseAsync(name, stopping.Token)).ToArray();
        var announcing = AnnounceAsync(stopping.Token);
        var watching = WatchStoresAsync(stopping.Token);
        await using (stop.Register(() => ended.TrySetResult(0)))
        {
            var code = await ended.Task;
            await stopping.CancelAsync();
            systemd.Stopping();
            if (ready || stop.IsCancellationRequested)
                SupervisorLog.ShuttingDown(cluster);
            foreach (var name in stopOrder)
                await StopAsync(name);
            await Task.WhenAll(keeping);
            await announcing;
            await watching;
            return code == 0 && departureFailed ? 1 : code;
        }
    }

    /// <summary>Kills all services.</summary>
    public void KillAll()
    {
        lock (gate)
        {
            foreach (var process in running.Values)
                process.Kill();
        }
    }

    /// <summary>
    /// Ends the peer when a store vanishes. The services are killed, which loses nothing. An orderly stop would go on to acknowledge
    /// requests, would write into the empty mount point, and might leave the cluster.
    /// </summary>
    private async Task WatchStoresAsync(CancellationToken stopping)
    {
        try
        {
            if (Stores is not null)
                await PeriodicThread.RunAsync(Stores.Require, StoreCheck.Interval, stopping);
        }
        catch (StartupException error)
        {
            LostStore = error;
            ended.TrySetResult(1);
            KillAll();
        }
        catch (OperationCanceledException)
        {
            // The peer stops.
        }
    }

    private async Task AnnounceAsync(CancellationToken stopping)
    {
        var watchdog = Task.CompletedTask;
        try
        {
            await readiness.ServingAsync(stopping);
            systemd.Serving();
            if (systemd.WatchdogTimeout is { } timeout)
                watchdog = FeedWatchdogAsync(timeout, stopping);
            await readiness.ReadyAsync(stopping);
            OnReady?.Invoke();
            ready = true;
            SupervisorLog.Ready(cluster);
            systemd.Ready();
            OnAnnounced?.Invoke();
        }
        catch (OperationCanceledException)
        {
            // Stopped before it was ready.
        }
        catch (Exception error)
        {
            SupervisorLog.CannotStart(service, ServiceName.Consensus, error.Message);
            StartFailure ??= error.Message;
            ended.TrySetResult(1);
        }

        await watchdog;
    }

    /// <summary>Notifies systemd as long as all services respond. One that hangs makes systemd restart the peer after at least two failed checks.</summary>
    private async Task FeedWatchdogAsync(TimeSpan timeout, CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                var unresponsive = await liveness.FindUnresponsiveAsync(timeout / 4, stopping);
                if (unresponsive.Count == 0)
                    systemd.Alive();
                else
                    SupervisorLog.Unresponsive(service, string.Join(", ", unresponsive), timeout.TotalSeconds / 4);
                await Task.Delay(timeout / 4, clock, stopping);
            }
        }
        catch (OperationCanceledException)
        {
            // The peer stops.
        }
    }

    /// <summary>Runs one service and restarts it until the stop.</summary>
    private async Task SuperviseAsync(ServiceName name, CancellationToken stopping)
    {
        var policy = new RestartPolicy();
        while (!stopping.IsCancellationRequested)
        {
            var started = clock.GetTimestamp();
            TimeSpan pause;
            if (Start(name) is { } process)
            {
                SupervisorLog.Started(service, name, process.Id);
                var exitCode = await process.Exited;
                lock (gate)
                    running.Remove(name);
                if (stopping.IsCancellationRequested && ready && LeavesOnShutdown && name == ServiceName.Consensus)
                    departureFailed = exitCode is not (0 or ServiceContext.PeerLeftExitCode);
                if (stopping.IsCancellationRequested || LostStore is not null || StopsPeer(exitCode))
                    return;
                pause = policy.NextPause(clock.GetElapsedTime(started));
                SupervisorLog.Ended(service, name, process.Id, exitCode, pause.TotalMilliseconds);
            }
            else if (ended.Task.IsCompleted)
            {
                return;
            }
            else
            {
                // Its program is being replaced, perhaps.
                pause = policy.NextPause(TimeSpan.Zero);
            }

            try
            {
                await Task.Delay(pause, clock, stopping);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }

    private ServiceProcess? Start(ServiceName name)
    {
        try
        {
            lock (gate)
            {
                if (ended.Task.IsCompleted)
                    return null;
                return running[name] = ServiceProcess.Start(name, environment);
            }
        }
        catch (Win32Exception error)
        {
            var reason = $"{Path.Combine(AppContext.BaseDirectory, name.Executable)}: {Reason(error)}";
            SupervisorLog.CannotStart(service, name, reason);
            StartFailure ??= reason;
            if (!ready)
                ended.TrySetResult(1);
            return null;
        }
    }

    /// <summary>The system's own text, without .NET's, which names the working directory.</summary>
    private static string Reason(Win32Exception error)
    {
        const int notFound = 2;
        var cause = new Win32Exception(error.NativeErrorCode).Message;
        return error.NativeErrorCode == notFound ? cause + ". All programs must lie in one folder: install them again" : cause;
    }

    private bool StopsPeer(int exitCode)
    {
        switch (exitCode)
        {
            case ServiceContext.PeerLeftExitCode:
                SupervisorLog.PeerLeft(service);
                ended.TrySetResult(0);
                return true;
            case StartupException.DamageExitCode:
                ended.TrySetResult(exitCode);
                return true;
            case StartupException.ExitCode when !ready:
                // The service has printed what is wrong.
                ended.TrySetResult(1);
                return true;
            default:
                return false;
        }
    }

    private async Task StopAsync(ServiceName name)
    {
        ServiceProcess? process;
        lock (gate)
            running.TryGetValue(name, out process);
        if (process is null)
            return;
        process.RequestStop();
        try
        {
            await process.Exited.WaitAsync(name == ServiceName.Consensus && LeavesOnShutdown ? stopLimit + IStopPreparation.Timeout : stopLimit, clock);
        }
        catch (TimeoutException)
        {
            SupervisorLog.Killing(service, name, process.Id);
            process.Kill();
        }
    }
}
