using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Microsoft.Extensions.Logging;

namespace Cluster.Supervision;

/// <summary>Notifies systemd of the peer's state if it started this process with type notify (sd_notify).</summary>
internal sealed class SystemdNotifier
{
    private readonly string? socketPath;
    private readonly ILogger logger;

    /// <param name="environment">Reads a variable of this process; null when it is not set.</param>
    /// <param name="logger">For errors.</param>
    public SystemdNotifier(Func<string, string?> environment, ILogger logger)
    {
        socketPath = environment("NOTIFY_SOCKET");
        this.logger = logger;
        var isForThisProcess = environment("WATCHDOG_PID") is not { Length: > 0 } pid || pid == Environment.ProcessId.ToString(CultureInfo.InvariantCulture);
        if (isForThisProcess && long.TryParse(environment("WATCHDOG_USEC"), CultureInfo.InvariantCulture, out var microseconds) && microseconds > 0)
            WatchdogTimeout = TimeSpan.FromMicroseconds(microseconds);
    }

    /// <summary>Time without <see cref="Alive"/> after which systemd restarts the peer; null if it does not watch.</summary>
    public TimeSpan? WatchdogTimeout { get; }

    /// <summary>
    /// Ends the start of the unit. The IPFS daemon may be missing for long, and the start of the system waits for its units. <c>systemctl status</c> shows what the
    /// peer waits for.
    /// </summary>
    public void Serving() => Send("READY=1\nSTATUS=waiting for the IPFS daemon and consensus");

    public void Ready() => Send("STATUS=ready");

    public void Alive() => Send("WATCHDOG=1");

    public void Stopping() => Send("STOPPING=1");

    private void Send(string state)
    {
        if (string.IsNullOrEmpty(socketPath))
            return;
        // A leading @ denotes the abstract namespace, which begins with a zero byte.
        var path = socketPath[0] == '@' ? "\0" + socketPath[1..] : socketPath;
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTo(Encoding.ASCII.GetBytes(state), new UnixDomainSocketEndPoint(path));
        }
        catch (SocketException error)
        {
            SupervisorLog.NotNotified(logger, error.Message);
        }
    }
}
