using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Libp2p.Tests;

/// <summary>A name server for TXT records on loopback, over UDP and TCP.</summary>
internal sealed class FakeNameServer : IAsyncDisposable
{
    public const byte ServerFailure = 2;
    public const byte NoSuchName = 3;
    public const byte Refused = 5;

    private const int HeaderSize = 12;
    private const int MaxDatagramSize = 512;

    private readonly CancellationTokenSource _stopping = new();
    private readonly Func<string, (byte Code, string[] Texts)> _lookup;
    private readonly TcpListener _tcp = new(IPAddress.Loopback, 0);
    private readonly UdpClient _udp = new(AddressFamily.InterNetwork);
    private readonly Task _serving;

    public FakeNameServer(Func<string, (byte Code, string[] Texts)> lookup)
    {
        _lookup = lookup;
        while (!_udp.Client.IsBound)
        {
            _tcp.Start();
            try
            {
                _udp.Client.Bind(EndPoint);
            }
            catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse)
            {
                // The system chose a port that is free for TCP only.
                _tcp.Stop();
            }
        }

        _serving = Task.WhenAll(Task.Run(ServeUdpAsync), Task.Run(ServeTcpAsync));
    }

    public IPEndPoint EndPoint => (IPEndPoint)_tcp.LocalEndpoint;

    /// <summary>Changes each response before it is sent.</summary>
    public Action<byte[]>? Damage { get; init; }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        try
        {
            await _serving;
        }
        catch (OperationCanceledException)
        {
            // The regular end of both loops.
        }

        _udp.Dispose();
        _tcp.Dispose();
        _stopping.Dispose();
    }

    private static byte[] WithLength(byte[] data) => [(byte)(data.Length >> 8), (byte)data.Length, .. data];

    private static byte[] CreateRecord(string text)
    {
        byte[] strings = [.. Encoding.ASCII.GetBytes(text).Chunk(255).SelectMany(part => part.Prepend((byte)part.Length))];
        return [0xc0, HeaderSize, 0, 16, 0, 1, 0, 0, 0, 60, .. WithLength(strings)];
    }

    private async Task ServeUdpAsync()
    {
        while (true)
        {
            var query = await _udp.ReceiveAsync(_stopping.Token);
            await _udp.SendAsync(Respond(query.Buffer, MaxDatagramSize), query.RemoteEndPoint, _stopping.Token);
        }
    }

    private async Task ServeTcpAsync()
    {
        while (true)
        {
            using var client = await _tcp.AcceptTcpClientAsync(_stopping.Token);
            var stream = client.GetStream();
            var length = new byte[2];
            await stream.ReadExactlyAsync(length, _stopping.Token);
            var query = new byte[(length[0] << 8) | length[1]];
            await stream.ReadExactlyAsync(query, _stopping.Token);
            await stream.WriteAsync(WithLength(Respond(query, ushort.MaxValue)), _stopping.Token);
        }
    }

    private byte[] Respond(byte[] query, int maxSize)
    {
        var labels = new List<string>();
        var at = HeaderSize;
        for (; query[at] != 0; at += 1 + query[at])
            labels.Add(Encoding.ASCII.GetString(query, at + 1, query[at]));
        var question = query[HeaderSize..(at + 5)];
        var (code, texts) = _lookup(string.Join('.', labels));
        byte[] header = [query[0], query[1], 0x81, (byte)(0x80 | code), 0, 1, 0, (byte)texts.Length, 0, 0, 0, 0];
        byte[] response = [.. header, .. question, .. texts.SelectMany(CreateRecord)];
        if (response.Length > maxSize)
            response = [query[0], query[1], 0x83, 0x80, 0, 1, 0, 0, 0, 0, 0, 0, .. question];
        Damage?.Invoke(response);
        return response;
    }
}
