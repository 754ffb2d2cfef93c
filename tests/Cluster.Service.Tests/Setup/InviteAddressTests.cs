using Cluster.Service.Setup;

namespace Cluster.Service.Tests.Setup;

public sealed class InviteAddressTests
{
    [Theory]
    [InlineData("203.0.113.1", "/ip4/203.0.113.1/tcp/9096")]
    [InlineData("203.0.113.1:19096", "/ip4/203.0.113.1/tcp/19096")]
    [InlineData("2001:db8::1", "/ip6/2001:db8::1/tcp/9096")]
    [InlineData("[2001:db8::1]:443", "/ip6/2001:db8::1/tcp/443")]
    [InlineData("one.example.org", "/dns/one.example.org/tcp/9096")]
    [InlineData("one.example.org:80", "/dns/one.example.org/tcp/80")]
    [InlineData("/dns4/one.example.org/tcp/443/wss", "/dns4/one.example.org/tcp/443/wss")]
    [InlineData(InviteTests.Address, "/ip4/127.0.0.1/tcp/1")]
    [InlineData("", null)]
    [InlineData("0.0.0.0", null)]
    [InlineData("9096", null)]
    [InlineData("203.0.113", null)]
    [InlineData("203.0.113.010", null)]
    [InlineData("203.0.113.256", null)]
    [InlineData("one.example.org:0", null)]
    [InlineData("one.example.org:65536", null)]
    [InlineData("https://one.example.org", null)]
    [InlineData("root@one.example.org", null)]
    [InlineData("/ip4/203.0.113.1", null)]
    [InlineData("/ip4/203.0.113.1/udp/9096/quic-v1", null)]
    public void A_name_or_an_address_becomes_a_multiaddress(string text, string? expected) =>
        Assert.Equal(expected, InviteAddress.Parse(text, 9096)?.ToString());

    [Fact]
    public void Any_text_is_rejected_or_gives_an_address_that_reads_the_same_again()
    {
        string[] pieces = ["/", ":", ".", "[", "]", "::", "1", "255", "a", "é", "-", "%", "\n", "ip4", "dns", "tcp", "10.0.0.1", "\uD800"];
        var random = new Random(1);
        for (var i = 0; i < 20_000; i++)
        {
            if (InviteAddress.Parse(string.Concat(random.GetItems(pieces, random.Next(1, 9))), 9096) is { } address)
                Assert.Equal(address, InviteAddress.Parse(address.ToString(), 1));
        }
    }
}
