using System.Diagnostics;
using System.Net.Sockets;

namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>The link of a peer on loopback, for the proxy through which its connections pass. Thread-safe.</summary>
internal sealed class SlowLink(LinkLimits limits)
{
    /// <summary>The most that a connection takes from a direction at once, so that the connections of a machine take turns.</summary>
    public const int TurnBytes = 4096;

    private const int TcpLevel = 6;
    private const int MaxSegmentOption = 2;
    private const int EthernetSegmentBytes = 1460;

    public Direction Up { get; } = new(limits);

    public Direction Down { get; } = new(limits);

    /// <summary>The bytes that a sender gets rid of before the link carries them, as in the queue of a home router.</summary>
    public int QueueBytes => (int)Math.Clamp(limits.BitsPerSecond / 8 / 20, 16 << 10, 1 << 20);

    /// <summary>Gives the connections of a socket the segments of Ethernet. Those of loopback would not fit a small queue.</summary>
    public static void UseSmallSegments(Socket socket) =>
        socket.SetRawSocketOption(TcpLevel, MaxSegmentOption, BitConverter.GetBytes(EthernetSegmentBytes));

    /// <summary>One direction of the link. Its times count from <see cref="Now"/>.</summary>
    public sealed class Direction(LinkLimits limits)
    {
        private readonly Lock _lock = new();
        private TimeSpan _busyUntil;

        public static TimeSpan Now => Stopwatch.GetElapsedTime(0);

        public TimeSpan Delay => limits.RoundTrip / 2;

        /// <summary>Queues bytes behind all others, and returns the time at which the last of them has been sent.</summary>
        public TimeSpan Send(int bytes)
        {
            lock (_lock)
                return _busyUntil = (_busyUntil > Now ? _busyUntil : Now) + TimeSpan.FromSeconds(8.0 * bytes / limits.BitsPerSecond);
        }
    }
}
