using System.Net.Sockets;
using System.Text;

namespace Cluster.Hosting.Tests;

/// <summary>The authorities that gRPC clients send on a Unix socket. The test writes frames, because .NET's client rejects them.</summary>
public sealed class AuthorityTests
{
    private const byte Data = 0, Headers = 1, Reset = 3, Settings = 4;
    private const byte EndStream = 1, EndHeaders = 4;

    [Theory]
    [InlineData("home%2Fme%2F.ipfs-cluster%2Frun%2Fmonitor.sock")]
    [InlineData("/home/Zoë Doe/.ipfs-cluster/run/monitor.sock")]
    [InlineData("[::1]:9200")]
    public async Task A_call_is_answered_when_its_authority_is_the_path_of_the_socket(string authority)
    {
        await using var peer = new TestPeer();
        await peer.StartAsync(ServiceName.Monitor);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(peer.Endpoints.GetSocket(ServiceName.Monitor).SocketPath), timeout.Token);
        await using var stream = new NetworkStream(socket);

        byte[] headers =
        [
            .. Header(":method", "POST"), .. Header(":scheme", "http"), .. Header(":path", "/grpc.health.v1.Health/Check"),
            .. Header(":authority", authority), .. Header("content-type", "application/grpc"),
        ];
        byte[] request =
        [
            .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Frame(Settings, 0, 0, []),
            .. Frame(Headers, EndHeaders, 1, headers), .. Frame(Data, EndStream, 1, new byte[5]),
        ];
        await stream.WriteAsync(request, timeout.Token);

        byte[] head = new byte[9], payload;
        do
        {
            await stream.ReadExactlyAsync(head, timeout.Token);
            payload = new byte[(head[1] << 8) | head[2]];
            await stream.ReadExactlyAsync(payload, timeout.Token);
            Assert.NotEqual(Reset, head[3]);
        }
        while (head[3] != Data);
        Assert.Equal("Serving", Grpc.Health.V1.HealthCheckResponse.Parser.ParseFrom(payload.AsSpan(5)).Status.ToString());
    }

    private static byte[] Frame(byte type, byte flags, byte stream, byte[] payload) =>
        [0, 0, checked((byte)payload.Length), type, flags, 0, 0, 0, stream, .. payload];

    private static byte[] Header(string name, string value) => [0, .. Literal(name), .. Literal(value)];

    private static byte[] Literal(string text) => [(byte)Encoding.UTF8.GetByteCount(text), .. Encoding.UTF8.GetBytes(text)];
}
