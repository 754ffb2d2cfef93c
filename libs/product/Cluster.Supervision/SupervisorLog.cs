using Cluster.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Supervision;

/// <summary>Log messages of the supervisor. Those of v1.1.6 keep its wording, because scripts search for them.</summary>
internal static partial class SupervisorLog
{
    [LoggerMessage(EventId = 8003, Level = LogLevel.Information, Message = "** IPFS Cluster is READY **")]
    public static partial void Ready(ILogger cluster);

    [LoggerMessage(EventId = 8004, Level = LogLevel.Information, Message = "shutting down Cluster")]
    public static partial void ShuttingDown(ILogger cluster);

    [LoggerMessage(EventId = 8005, Level = LogLevel.Debug, Message = "started the {Name} service: pid {Pid}")]
    public static partial void Started(ILogger service, ServiceName name, int pid);

    [LoggerMessage(EventId = 8006, Level = LogLevel.Error, Message = "the {Name} service (pid {Pid}) exited with code {ExitCode}, restarting in {Milliseconds} ms")]
    public static partial void Ended(ILogger service, ServiceName name, int pid, int exitCode, double milliseconds);

    [LoggerMessage(EventId = 8007, Level = LogLevel.Error, Message = "could not start the {Name} service: {Reason}")]
    public static partial void CannotStart(ILogger service, ServiceName name, string reason);

    [LoggerMessage(EventId = 8008, Level = LogLevel.Warning, Message = "the {Name} service (pid {Pid}) did not stop in time: killing it")]
    public static partial void Killing(ILogger service, ServiceName name, int pid);

    [LoggerMessage(EventId = 8009, Level = LogLevel.Information, Message = "left the cluster, stopping")]
    public static partial void PeerLeft(ILogger service);

    [LoggerMessage(EventId = 8010, Level = LogLevel.Debug, Message = "could not notify systemd: {Reason}")]
    public static partial void NotNotified(ILogger service, string reason);

    [LoggerMessage(EventId = 8011, Level = LogLevel.Error, Message = "no response for {Seconds} seconds from: {Names}. systemd restarts the peer unless this ends")]
    public static partial void Unresponsive(ILogger service, string names, double seconds);

    [LoggerMessage(EventId = 8030, Level = LogLevel.Information, Message = "started the IPFS daemon: pid {Pid}")]
    public static partial void IpfsStarted(ILogger service, int pid);

    [LoggerMessage(EventId = 8031, Level = LogLevel.Error, Message = "could not start the IPFS daemon: {Reason}")]
    public static partial void IpfsNotStarted(ILogger service, string reason);

    [LoggerMessage(EventId = 8032, Level = LogLevel.Error, Message = "the IPFS daemon (pid {Pid}) exited with code {ExitCode}, restarting in {Milliseconds} ms")]
    public static partial void IpfsEnded(ILogger service, int pid, int exitCode, double milliseconds);

    [LoggerMessage(EventId = 8033, Level = LogLevel.Information, Message = "stopping the IPFS daemon")]
    public static partial void IpfsStopping(ILogger service);

    [LoggerMessage(EventId = 8034, Level = LogLevel.Warning, Message = "the IPFS daemon (pid {Pid}) did not stop in time: killing it")]
    public static partial void IpfsKilling(ILogger service, int pid);

    [LoggerMessage(8035, LogLevel.Information, "the APIs require credentials, so Kubo's API and gateway answer only the peer's user")]
    public static partial void IpfsPortsClosed(ILogger service);

    [LoggerMessage(8036, LogLevel.Debug, "a connection to a port of Kubo has ended: {Reason}")]
    public static partial void IpfsConnectionEnded(ILogger service, string reason);

    [LoggerMessage(8037, LogLevel.Debug, "could not learn whether the cluster has keys: {Reason}")]
    public static partial void KeysUnknown(ILogger service, string reason);
}
