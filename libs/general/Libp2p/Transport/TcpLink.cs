using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Libp2p.Transport;

/// <summary>The socket options of Linux that show and limit the kernel's queue of a TCP connection.</summary>
internal static partial class TcpLink
{
    private const int TcpInfo = 11;
    private const int TcpNotSentLowWater = 25;

    // SIOCOUTQ, the bytes that are unsent or unacknowledged. They cannot be derived from struct tcp_info, whose count of the sent bytes
    // includes the packets that this machine's own queue has dropped.
    private const int OutputQueue = 0x5411;

    private const int MaxUnsentBytes = 32 * 1024;

    // A fast link would run dry between two writes with less, and it sends this much in a few milliseconds.
    private const int MaxUnsentBytesIfFast = 512 * 1024;

    // Offsets in struct tcp_info, which has had these fields since Linux 4.18.
    private const int BytesReceived = 128;
    private const int Delivered = 192;
    private const int InfoLength = 200;

    /// <summary>Keeps unsent data out of the kernel, where megabytes would wait in one queue that no heartbeat can overtake.</summary>
    public static void LimitUnsentBytes(Socket socket, bool isFast)
    {
        if (!OperatingSystem.IsLinux())
            return;
        try
        {
            var limit = BitConverter.GetBytes(isFast ? MaxUnsentBytesIfFast : MaxUnsentBytes);
            socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, TcpNotSentLowWater, limit);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The connection has ended, or a sandbox lacks the option. It works without it, but is less fair.
        }
    }

    /// <summary>Returns the counters of a connection, or null if it is closed or the system does not have them.</summary>
    public static LinkCounters? ReadCounters(Socket socket)
    {
        Span<byte> info = stackalloc byte[InfoLength];
        try
        {
            return OperatingSystem.IsLinux() && socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info) == InfoLength
                && Control(socket.SafeHandle, OutputQueue, out var backlog) == 0
                ? new(Read<long>(info, BytesReceived), Read<uint>(info, Delivered), backlog)
                : null;
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            return null;
        }
    }

    private static T Read<T>(ReadOnlySpan<byte> info, int offset)
        where T : unmanaged => MemoryMarshal.Read<T>(info[offset..]);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static partial int Control(SafeSocketHandle socket, nuint request, out int value);
}
