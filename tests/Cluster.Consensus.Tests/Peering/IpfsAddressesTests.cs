using Cluster.Contracts;
using Libp2p;
using V1 = Cluster.Contracts.V1;

namespace Cluster.Consensus.Tests.Peering;

public sealed class IpfsAddressesTests
{
    private const string Id = "12D3KooWRawPbxPtP1eZaJpumGnyWX2DcUyd3RQnydr3eAto4Az7";

    [Theory]
    [InlineData("/ip4/203.0.113.1", "/ip4/10.0.0.2/tcp/4002 /ip4/10.0.0.2/udp/4001/quic-v1", "/ip4/203.0.113.1/tcp/4002")]
    [InlineData("/ip6/2001:db8::1", "/ip4/10.0.0.2/tcp/4001 /ip4/10.0.1.2/tcp/4001", "/ip6/2001:db8::1/tcp/4001")]
    [InlineData("/ip4/203.0.113.1", "", "/ip4/203.0.113.1/tcp/4001")]
    [InlineData("/ip4/10.0.0.2", "/ip4/10.0.0.2/tcp/4001", "")]
    [InlineData("/ip4/203.0.113.1", "/ip4/127.0.0.1/tcp/4001", "")]
    [InlineData("/ip4/127.0.0.1", "/ip4/10.0.0.2/tcp/4001", "")]
    [InlineData("/ip4/203.0.113.1", $"/ip4/198.51.100.1/tcp/4009/p2p/{Id}/p2p-circuit", "")]
    public void The_port_of_an_IPFS_daemon_is_tried_where_its_peer_is_reached(string peer, string announced, string guessed)
    {
        Assert.Equal(WithId(guessed), IpfsAddresses.Guess(Id, WithId(announced), Multiaddr.Parse(peer + "/tcp/50123")));

        static IEnumerable<string> WithId(string list) =>
            list.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static address => $"{address}/p2p/{Id}");
    }

    [Fact]
    public void A_guess_is_dialled_before_the_announced_addresses_unless_it_is_private()
    {
        string[] addresses = ["/ip4/203.0.113.1/tcp/4001", "/ip4/10.0.0.2/tcp/4001", "/ip4/172.17.0.3/tcp/4001"];
        var daemon = new V1.IpfsId { Addresses = { addresses[1] }, GuessedAddresses = { addresses[2], addresses[0] } };

        Assert.Equal(addresses, daemon.GetDialAddresses());
    }
}
