using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Libp2p.Mdns;
using Xunit;

namespace Libp2p.Tests.Mdns;

/// <summary>Hosts that find each other.</summary>
public sealed class MdnsDiscoveryTests
{
    private static readonly MdnsOptions Quick = new()
    {
        ProbeInterval = TimeSpan.FromMilliseconds(20), AnnounceInterval = TimeSpan.FromMilliseconds(50), QueryInterval = TimeSpan.FromMilliseconds(100),
    };

    /// <summary>A local network in memory: every packet reaches all members, including the sender.</summary>
    private sealed class Segment
    {
        private readonly List<Port> _ports = [];

        public ChannelReader<(byte[] Packet, IPEndPoint From)> Listen() => ((Port)Join()).Arrived.Reader;

        public IMulticastChannel Join(string? network = null)
        {
            lock (_ports)
            {
                _ports.Add(new Port(this, new IPEndPoint(IPAddress.Loopback, _ports.Count + 1), network is null ? null : IPNetwork.Parse(network)));
                return _ports[^1];
            }
        }

        public void Inject(byte[] packet) => Deliver(packet, new IPEndPoint(IPAddress.Loopback, 9999), null);

        private void Deliver(byte[] packet, IPEndPoint from, IPEndPoint? to)
        {
            lock (_ports)
            {
                foreach (var port in _ports)
                {
                    if (to is null || to.Equals(port.Address)) port.Arrived.Writer.TryWrite((packet, from));
                }
            }
        }

        private sealed class Port(Segment segment, IPEndPoint address, IPNetwork? network) : IMulticastChannel
        {
            public IPEndPoint Address => address;

            public bool Leads(IPAddress own) => network?.Contains(own) ?? true;

            public Channel<(byte[] Packet, IPEndPoint From)> Arrived { get; } = Channel.CreateUnbounded<(byte[], IPEndPoint)>();

            public ValueTask SendAsync(ReadOnlyMemory<byte> packet, IPEndPoint? to, CancellationToken cancellationToken)
            {
                segment.Deliver(packet.ToArray(), address, to);
                return default;
            }

            public async ValueTask<(int Length, IPEndPoint From)> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellationToken)
            {
                var (packet, from) = await Arrived.Reader.ReadAsync(cancellationToken);
                packet.CopyTo(buffer);
                return (packet.Length, from);
            }

            public ValueTask DisposeAsync() => default;
        }
    }

    [Fact]
    public async Task Only_peers_of_one_service_discover_each_other()
    {
        var segment = new Segment();
        await using var a = await TestHosts.StartAsync();
        await using var b = await TestHosts.StartAsync();
        await using var other = await TestHosts.StartAsync();
        await using var first = MdnsDiscovery.Start(a, [segment.Join()], Quick);
        await using var second = MdnsDiscovery.Start(b, [segment.Join()], Quick);
        await using var third = MdnsDiscovery.Start(other, [segment.Join()], Quick with { Service = "_p2p._udp" });
        await Eventually.HoldsAsync(() => a.IsConnected(b.Id) && b.IsConnected(a.Id), "the peers do not find each other");
        await Task.Delay(200);
        Assert.Empty(other.ConnectedPeers);
        Assert.Equal([b.Id], a.ConnectedPeers);
    }

    [Fact]
    public async Task Each_interface_gets_its_own_addresses()
    {
        Segment[] segments = [new(), new()];
        var heard = segments.Select(s => s.Listen()).ToArray();
        Multiaddr[] addresses = [Multiaddr.Parse("/ip4/10.0.1.1/tcp/9096"), Multiaddr.Parse("/ip4/10.0.2.1/tcp/9096")];
        await using var host = await TestHosts.StartAsync(o => o with { Announce = addresses });
        await using var discovery = MdnsDiscovery.Start(host, [segments[0].Join("10.0.1.0/24"), segments[1].Join("10.0.2.0/24")], Quick);
        var reader = new MdnsResponder(MdnsOptions.ClusterService, "reader");
        for (int i = 0; i < 2; i++)
        {
            IReadOnlyList<Multiaddr> found = [];
            while (found.Count == 0)
                if (MdnsMessage.TryParse((await heard[i].ReadAsync(TestHosts.Deadline())).Packet, out var message)) found = reader.Read(message);
            Assert.Equal([addresses[i].WithPeer(host.Id)], found);
        }
    }

    [Fact]
    public async Task Two_machines_with_one_identity_notice_each_other()
    {
        var segment = new Segment();
        var key = PrivateKey.GenerateEd25519();
        await using var a = await TestHosts.StartAsync(o => o with { Key = key });
        await using var b = await TestHosts.StartAsync(o => o with { Key = key });
        var (atA, atB) = (new SharedIdentityObserver(), new SharedIdentityObserver());
        using var observingA = a.Observe(atA);
        using var observingB = b.Observe(atB);
        await using var first = MdnsDiscovery.Start(a, [segment.Join()], Quick);
        await using var second = MdnsDiscovery.Start(b, [segment.Join()], Quick);
        Assert.Equal((a.Id, b.ListenAddresses[0]), await atA.Seen.WaitAsync(TestHosts.Deadline()));
        Assert.Equal((a.Id, a.ListenAddresses[0]), await atB.Seen.WaitAsync(TestHosts.Deadline()));
    }

    private sealed class SharedIdentityObserver : IHostObserver
    {
        private readonly TaskCompletionSource<(PeerId, Multiaddr)> _seen = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<(PeerId, Multiaddr)> Seen => _seen.Task;

        public void OnIdentityShared(PeerId peer, IReadOnlyList<Multiaddr> addresses) => _seen.TrySetResult((peer, addresses[0]));
    }

    [Fact]
    public async Task Addresses_of_a_foreign_network_are_not_kept()
    {
        var segment = new Segment();
        var log = new CapturingLogger();
        await using var a = await TestHosts.StartAsync(o => o with { Secret = TestHosts.Secret });
        await using var foreign = await TestHosts.StartAsync();
        await using var first = MdnsDiscovery.Start(a, [segment.Join()], Quick, log);
        await using var second = MdnsDiscovery.Start(foreign, [segment.Join()], Quick);
        await Eventually.HoldsAsync(() => log.ToString().Contains("secret", StringComparison.Ordinal), "the foreign peer was not dialled");
        Assert.Empty(a.Peerstore.PeersWithAddresses());
    }

    [Fact]
    public async Task Peers_find_each_other_over_UDP()
    {
        // Reserves the port, which can be shared, during the test; on an unused address.
        using var held = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        held.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
        held.Bind(new IPEndPoint(IPAddress.Parse("127.0.0.2"), 0));
        int port = ((IPEndPoint)held.LocalEndPoint!).Port;
        var options = Quick with { Port = port, Interfaces = [IPAddress.Loopback], Groups = [IPAddress.Parse("224.0.0.251")] };
        var log = new CapturingLogger();
        await using var a = await TestHosts.StartAsync(logger: log);
        await using var b = await TestHosts.StartAsync();
        await using var first = MdnsDiscovery.Start(a, options, log);
        await using var second = MdnsDiscovery.Start(b, options, log);
        await Eventually.HoldsAsync(() => a.IsConnected(b.Id) && b.IsConnected(a.Id), $"the peers do not find each other\n{log}");
    }

    [Fact]
    public async Task Garbage_and_a_flood_of_forged_peers_do_no_harm()
    {
        var segment = new Segment();
        await using var a = await TestHosts.StartAsync();
        await using var b = await TestHosts.StartAsync();
        await using var first = MdnsDiscovery.Start(a, [segment.Join()], Quick);
        var random = new Random(3);
        for (int i = 0; i < 200; i++)
        {
            var noise = new byte[random.Next(1, 200)];
            random.NextBytes(noise);
            segment.Inject(noise);
            var forged = new MdnsResponder(MdnsOptions.ClusterService, $"forged{i}");
            segment.Inject(forged.Announce(PrivateKey.GenerateEd25519().PeerId, [Multiaddr.Parse("/ip4/127.0.0.1/tcp/1")]).Encode());
        }
        await using var second = MdnsDiscovery.Start(b, [segment.Join()], Quick);
        await Eventually.HoldsAsync(() => a.IsConnected(b.Id), "the peers do not find each other");
    }

    [Theory]
    [InlineData("/ip4/10.0.0.1/tcp/9096", true)]
    [InlineData("/ip6/fe80::1/tcp/9096", true)]
    [InlineData("/dns4/host.local/tcp/9096", true)]
    [InlineData("/dns4/host.example.com/tcp/9096", false)]
    [InlineData("/ip4/10.0.0.1/tcp/9096/ws", false)]
    public void Only_plain_local_addresses_are_announced(string address, bool told) => Assert.Equal(told, MdnsResponder.IsSuitable(Multiaddr.Parse(address)));
}
