using Cluster.Gateway.Content.Routing;
using Libp2p;

namespace Cluster.Gateway.Tests.Content;

public sealed class ProviderTests
{
    private const string Tcp = "/ip4/1.2.3.4/tcp/4001";
    private const string Quic = "/ip6/2a01::1/udp/4001/quic-v1";
    private const string Lan = "/ip4/10.0.0.1/tcp/4001";
    private const string Web = "/dns/files.example.net/tcp/443/tls/http";

    private static readonly PeerId Peer = PrivateKey.FromEd25519Seed(new byte[32]).PeerId;

    private static readonly Provider[] Providers =
    [
        Provider.ForDaemon("public", [Tcp, Quic, Lan, "nonsense"], isCallerPrivate: false),
        Provider.ForDaemon("hidden", [Lan, "/ip4/127.0.0.1/tcp/4001"], isCallerPrivate: false),
        Provider.ForGateway(Peer, new Uri("https://files.example.net")),
    ];

    [Theory]
    [InlineData("", "", $"{Tcp} {Quic}||{Web}")]
    [InlineData("TCP", "", $"{Tcp}|{Web}")]
    [InlineData("!ip6,!http", "", Tcp)]
    [InlineData("tcp,quic-v1,!ip4", "", $"{Quic}|{Web}")]
    [InlineData("unknown,https", "", $"|{Web}")]
    [InlineData("", "unknown,transport-ipfs-gateway-http", Web)]
    [InlineData("quic-v1", "Transport-Bitswap", Quic)]
    [InlineData("webrtc", "", "")]
    public void Filters_keep_the_providers_and_addresses_that_they_name(string addresses, string protocols, string expected)
    {
        var kept = Providers.Select(new ProviderFilter(addresses, protocols).Apply).OfType<Provider>();
        Assert.Equal(expected, string.Join('|', kept.Select(provider => string.Join(' ', provider.Addresses))));
    }

    [Fact]
    public void A_filter_of_any_text_adds_no_address()
    {
        string[] parts = ["!", ",", "tcp", "ip4", "unknown", " ", "\0", "İ", "http"];
        var random = new Random(1);
        for (var i = 0; i < 2000; i++)
        {
            var addresses = string.Concat(random.GetItems(parts, random.Next(8)));
            var filter = new ProviderFilter(addresses, string.Concat(random.GetItems(parts, i % 2)));
            Assert.All(Providers, provider => Assert.Empty((filter.Apply(provider)?.Addresses ?? []).Except(provider.Addresses)));
        }
    }

    [Fact]
    public void A_private_caller_also_gets_private_addresses() =>
        Assert.Equal([Tcp, Lan], Provider.ForDaemon("id", [Tcp, Lan], isCallerPrivate: true).Addresses.Select(address => $"{address}"));

    [Theory]
    [InlineData("http://127.0.0.1:9098", "/ip4/127.0.0.1/tcp/9098/http")]
    [InlineData("https://[2a01::1]", "/ip6/2a01::1/tcp/443/tls/http")]
    [InlineData("http://bücher.example", "/dns/xn--bcher-kva.example/tcp/80/http")]
    public void The_public_URL_becomes_a_multiaddress(string url, string expected) =>
        Assert.Equal(expected, Provider.ForGateway(Peer, new Uri(url)).Addresses.Single().ToString());
}
