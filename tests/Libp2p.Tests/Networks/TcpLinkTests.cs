using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Libp2p.Transport;
using Microsoft.Win32.SafeHandles;

namespace Libp2p.Tests.Networks;

/// <summary>The kernel's counters of a TCP connection, on a machine whose own outgoing queue is short.</summary>
public sealed partial class TcpLinkTests
{
    private const int NetworkNamespace = 0x40000000;

    /// <summary>A backlog that never ends would make the kernel of a frozen peer look like a living peer behind a slow link.</summary>
    [NetworkFact]
    public async Task Packets_that_the_own_queue_has_dropped_leave_no_backlog_behind()
    {
        await using var network = await Network.CreateAsync(
            """
            machine home
            ip -n ${p}home link set lo mtu 1500 gso_max_segs 1
            tc -n ${p}home qdisc add dev lo root handle 1: htb default 1
            tc -n ${p}home class add dev lo parent 1: classid 1:1 htb rate 5mbit quantum 1500
            tc -n ${p}home qdisc add dev lo parent 1:1 bfifo limit 6k
            """);
        using Socket listener = await CreateSocketAsync(network, "home"), sender = await CreateSocketAsync(network, "home");
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        await sender.ConnectAsync(listener.LocalEndPoint!, patience.Token);
        await using NetworkStream output = new(sender), input = new(await listener.AcceptAsync(patience.Token), ownsSocket: true);

        var sending = output.WriteAsync(new byte[1 << 20], patience.Token);
        await Eventually.HoldsAsync(() => TcpLink.ReadCounters(sender) is { Backlog: > 0 });
        await input.ReadExactlyAsync(new byte[1 << 20], patience.Token);
        await sending;

        Assert.DoesNotContain("dropped 0,", await network.ChangeAsync("tc -n ${p}home -s qdisc show dev lo"));
        await Eventually.HoldsAsync(() => TcpLink.ReadCounters(sender) is { Backlog: 0 });
    }

    /// <summary>A socket belongs to the namespace of the thread that creates it. That thread ends afterwards.</summary>
    private static Task<Socket> CreateSocketAsync(Network network, string machine) => Task.Factory.StartNew(
        () =>
        {
            using var target = File.OpenHandle($"/run/netns/{network.CommandOn(machine)[^1]}");
            Assert.Equal(0, EnterNamespace(target, NetworkNamespace));
            return new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        },
        CancellationToken.None,
        TaskCreationOptions.LongRunning,
        TaskScheduler.Default);

    [LibraryImport("libc", EntryPoint = "setns")]
    private static partial int EnterNamespace(SafeFileHandle target, int kind);
}
