using System.Net.Sockets;

namespace Cluster.RestClient;

/// <summary>Thrown when a connection fails; the message has the wording of Go's package <c>net</c>.</summary>
public sealed class ConnectException : IOException
{
    public ConnectException(string message)
        : base(message)
    {
    }

    public ConnectException()
    {
    }

    public ConnectException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>The step of connecting that has failed.</summary>
    public RequestFailure Failure { get; init; } = RequestFailure.NotConnected;

    internal static ConnectException FromSocketException(string network, string address, SocketException e) =>
        new($"dial {network} {address}: {GetGoMessage(network, e)}", e);

    private static string GetGoMessage(string network, SocketException e) => e.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => "connect: connection refused",
        SocketError.TimedOut => "connect: connection timed out",
        SocketError.HostUnreachable => "connect: no route to host",
        SocketError.NetworkUnreachable => "connect: network is unreachable",
        // .NET reports ENOENT so.
        SocketError.AddressNotAvailable when network == "unix" => "connect: no such file or directory",
        SocketError.AddressNotAvailable => "connect: cannot assign requested address",
        SocketError.ConnectionReset => "connect: connection reset by peer",
        _ when e.NativeErrorCode == 13 => "connect: permission denied",
        _ => "connect: " + e.Message,
    };
}
