using System.Diagnostics;
using System.Runtime.InteropServices;
using Cluster.Hosting.Logging;
using Cluster.Hosting.Workers;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Lifetime;

/// <summary>
/// Stops the host on SIGTERM, on a request of the supervisor and, without a supervisor, on SIGINT and SIGHUP. (A terminal sends these two to the whole process
/// group; the supervisor then decides the order.) If the supervisor dies, the process exits immediately and does not leave the cluster.
/// </summary>
internal sealed class ProcessLifetime(
    IHostApplicationLifetime application, ServiceOptions options, ILoggerFactory loggers, LogOutput log, IStopPreparation? preparation = null)
    : IHostLifetime, IDisposable
{
    private readonly ILogger logger = loggers.CreateLogger("service");
    private readonly List<PosixSignalRegistration> registrations = [];
    private readonly Lock _lock = new();
    private Task? _preparing;

    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop));
        registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGINT, options.Supervised ? Ignore : Stop));
        registrations.Add(PosixSignalRegistration.Create(PosixSignal.SIGHUP, options.Supervised ? Ignore : Stop));
        if (options.Supervised)
            ParentProcessWatcher.Start(StopRequested, ParentDied);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => _preparing ?? Task.CompletedTask;

    public void Dispose()
    {
        foreach (var registration in registrations)
            registration.Dispose();
    }

    private static void Ignore(PosixSignalContext signal) => signal.Cancel = true;

    private void Stop(PosixSignalContext signal)
    {
        signal.Cancel = true;
        BeginStop();
    }

    private void StopRequested()
    {
        LifetimeLog.StopRequested(logger);
        BeginStop();
    }

    private void BeginStop()
    {
        if (preparation is null)
        {
            application.StopApplication();
            return;
        }

        lock (_lock)
            _preparing ??= Task.Run(() => PrepareAndStopAsync(preparation));
    }

    private async Task PrepareAndStopAsync(IStopPreparation work)
    {
        try
        {
            using var ended = new Deadline(IStopPreparation.Timeout, TimeProvider.System, application.ApplicationStopping);
            await work.PrepareAsync(ended.Token);
        }
        finally
        {
            application.StopApplication();
        }
    }

    /// <summary>Everything acknowledged is on disk: a hard end loses nothing.</summary>
    private void ParentDied()
    {
        log.FlushBeforeExit();
        using var self = Process.GetCurrentProcess();
        self.Kill();
    }
}

internal static partial class LifetimeLog
{
    [LoggerMessage(EventId = 9001, Level = LogLevel.Debug, Message = "stop requested by the supervisor")]
    public static partial void StopRequested(ILogger logger);
}
