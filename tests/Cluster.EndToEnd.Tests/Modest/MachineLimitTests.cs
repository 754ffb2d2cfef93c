using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Setup;

namespace Cluster.EndToEnd.Tests.Modest;

/// <summary>Shows that each limit of a modest machine has an effect. The times are lower bounds, which a busy machine keeps too.</summary>
[Trait("Category", "Main")]
public sealed class MachineLimitTests
{
    private const int Bytes = 250_000;

    private static readonly LinkLimits Link = new(4_000_000, TimeSpan.FromMilliseconds(400));

    [LimitFact(Limit.Memory)]
    public async Task A_process_that_outgrows_the_memory_is_killed()
    {
        await using var machine = await ModestMachine.CreateAsync(new(MemoryBytes: 32 << 20));

        await PublishedPrograms.RunAsync("env", [.. machine.Launcher, "dd", "if=/dev/zero", "of=/dev/null", "bs=64M", "count=1"]);

        Assert.NotEqual(0, machine.MemoryKills);
    }

    [LimitFact(Limit.Disk)]
    public async Task A_slow_disk_takes_its_time_for_each_synced_write()
    {
        await using var machine = await ModestMachine.CreateAsync(new(WritesPerSecond: 20));
        string[] command = [.. machine.Launcher, "dd", "if=/dev/zero", "of=file", "bs=4k", "count=20", "oflag=dsync"];

        var watch = Stopwatch.StartNew();
        var (exitCode, output) = await PublishedPrograms.RunAsync("env", command, machine.CreateFolder("files-"));

        Assert.True(exitCode == 0, output);
        Assert.InRange(watch.Elapsed.TotalSeconds, 0.7, double.MaxValue);
    }

    [Fact]
    public async Task The_link_of_a_peer_on_loopback_has_its_rate_and_its_delay()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        await using var proxy = new FaultProxy { HasSlowLinks = true };
        var door = proxy.AddDoor(new FakePeer(((IPEndPoint)listener.LocalEndpoint).Port), new SlowLink(Link));
        using var sender = new TcpClient(AddressFamily.InterNetwork);
        await sender.ConnectAsync(IPAddress.Loopback, int.Parse(door.Split('/')[^1], CultureInfo.InvariantCulture));
        using var receiver = await listener.AcceptTcpClientAsync();

        var watch = Stopwatch.StartNew();
        await Task.WhenAll(
            sender.GetStream().WriteAsync(new byte[Bytes]).AsTask(), receiver.GetStream().ReadExactlyAsync(new byte[Bytes]).AsTask());

        Assert.InRange(watch.Elapsed.TotalSeconds, 0.68, double.MaxValue);
    }

    [LimitFact(Limit.Cable)]
    public async Task The_link_of_a_machine_has_its_rate_and_its_delay()
    {
        const string Server = """
            net.createServer(client => client.resume().end(Buffer.alloc(+process.argv[1]))).listen(8000, () => console.log('listening'))
            """;
        await using var network = await MachineFixture.CreateNetworkAsync("one", "two");
        await using var cable = await SlowCable.TryInsertAsync(network, "two", Link with { RoundTrip = TimeSpan.FromMilliseconds(100) });
        await using MachineFixture one = new(network, "one", PublishedPrograms.Out), two = new(network, "two", PublishedPrograms.Out);
        await two.StartAsync($"node -e \"{Server}\" {Bytes}", "listening");

        var figures = await one.RunAsync(
            "curl -s --http0.9 -o /dev/null -w '%{size_download} %{time_connect} %{time_total}' 10.7.0.2:8000");

        var numbers = figures.Split(' ').Select(static figure => double.Parse(figure, CultureInfo.InvariantCulture)).ToList();
        Assert.True(numbers is [Bytes, >= 0.1, >= 0.7], figures);
    }

    private sealed record FakePeer(int SwarmPort) : IProxiedPeer
    {
        public int? NetworkProcess => Environment.ProcessId;
    }
}
