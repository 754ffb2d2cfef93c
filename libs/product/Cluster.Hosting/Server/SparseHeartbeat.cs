using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Cluster.Hosting.Server;

/// <summary>Passes only a few of Kestrel's heartbeats on to a connection, until that is asked to close.</summary>
/// <remarks>
/// Each second, the heartbeat makes an HTTP/2 connection run its read loop on the thread pool, which wakes several threads of an idle
/// service. The connection needs that only for timeouts, and to notice during a stop that its last stream has ended.
/// </remarks>
internal sealed class SparseHeartbeat(IConnectionHeartbeatFeature heartbeat, TimeProvider timeProvider, CancellationToken closing)
    : IConnectionHeartbeatFeature
{
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>The middleware that installs it.</summary>
    public static ConnectionDelegate Use(ConnectionDelegate next) => connection =>
    {
        if (connection.Features.Get<IConnectionHeartbeatFeature>() is { } heartbeat
            && connection.Features.Get<IConnectionLifetimeNotificationFeature>() is { } lifetime)
        {
            connection.Features.Set<IConnectionHeartbeatFeature>(
                new SparseHeartbeat(heartbeat, TimeProvider.System, lifetime.ConnectionClosedRequested));
        }

        return next(connection);
    };

    public void OnHeartbeat(Action<object> action, object state)
    {
        var last = GetPeriod();
        heartbeat.OnHeartbeat(OnBeat, state);

        void OnBeat(object argument)
        {
            var period = GetPeriod();
            if (period != last || closing.IsCancellationRequested)
                action(argument);
            last = period;
        }
    }

    /// <summary>All connections count the same periods, so one beat serves them all.</summary>
    private long GetPeriod() => timeProvider.GetElapsedTime(0).Ticks / Interval.Ticks;
}
