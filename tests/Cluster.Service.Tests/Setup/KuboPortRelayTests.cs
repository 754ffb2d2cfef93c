using System.Net;
using System.Net.Sockets;
using Cluster.Supervision;
using Cluster.Testing.LocalIpfs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Service.Tests.Setup;

public sealed class KuboPortRelayTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("relay-");
    private readonly PortReservation _ports = PortReservation.Take();
    private readonly CancellationTokenSource _limit = new(TimeSpan.FromMinutes(1));

    public void Dispose()
    {
        _limit.Dispose();
        _ports.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task A_port_leads_to_Kubo_only_while_the_cluster_is_known_to_have_no_keys()
    {
        var path = Path.Combine(_folder.FullName, "kubo.sock");
        using var kubo = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        kubo.Bind(new UnixDomainSocketEndPoint(path));
        kubo.Listen();
        await using var relay = new KuboPortRelay(TimeProvider.System, NullLogger.Instance);
        relay.Listen(new(new(IPAddress.Loopback, _ports.First), path));

        using var early = await SendAsync("early");
        relay.Apply(isClosed: true);
        Assert.StartsWith("HTTP/1.1 403 ", await early.ReadToEndAsync(_limit.Token));

        relay.Apply(isClosed: false);
        using var client = await SendAsync("request");
        using var served = new StreamReader(new NetworkStream(await kubo.AcceptAsync(_limit.Token), ownsSocket: true));
        Assert.Equal("request", await served.ReadLineAsync(_limit.Token));
        await served.BaseStream.WriteAsync("response\n"u8.ToArray(), _limit.Token);
        Assert.Equal("response", await client.ReadLineAsync(_limit.Token));

        relay.Apply(isClosed: true);
        Assert.Equal("", await client.ReadToEndAsync(_limit.Token));
        Assert.Equal("", await served.ReadToEndAsync(_limit.Token));
        using var late = await SendAsync("late");
        Assert.Contains("IPFS_PATH", await late.ReadToEndAsync(_limit.Token));
    }

    private async Task<StreamReader> SendAsync(string line)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, _ports.First, _limit.Token);
        await socket.SendAsync(System.Text.Encoding.ASCII.GetBytes(line + "\n"), _limit.Token);
        return new(new NetworkStream(socket, ownsSocket: true));
    }
}
