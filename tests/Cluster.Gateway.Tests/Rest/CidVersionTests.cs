using System.Text.Json.Nodes;
using Ipld;

namespace Cluster.Gateway.Tests.Rest;

public sealed class CidVersionTests
{
    private const string Old = "QmfDmsHTywy6L9Ne5RXsj5YumDedfBLMvCvmaxjBoe6w4d";
    private const string New = "bafybeih22o2lqjyoumhqtqjwjomq3mzvdmxxeaivw52aoh2mytrlujo7yi";

    [Theory]
    [InlineData(Old, New)]
    [InlineData(New, Old)]
    public async Task Reads_find_the_other_version_and_an_unpin_names_it(string pinned, string other)
    {
        await using var peer = await FakePeer.StartAsync();
        Assert.Equal(200, peer.Request("POST", $"/pins/{pinned}").Status);

        foreach (var path in new[] { $"/pins/{other}", $"/allocations/{other}" })
            Assert.Equal(pinned, (string?)JsonNode.Parse(peer.Get(path).Body)!["cid"]);
        foreach (var path in new[] { $"/pins/{other}", $"/pins/ipfs/{other}" })
        {
            var response = peer.Request("DELETE", path);
            Assert.Equal(404, response.Status);
            Assert.Contains($"pin is not part of the pinset: the same content is pinned as {pinned}", response.Body);
        }

        Assert.Single(peer.Cluster.Pins);

        peer.Request("POST", $"/pins/{other}");
        Assert.Equal(other, (string?)JsonNode.Parse(peer.Get($"/allocations/{other}").Body)!["cid"]);
    }

    [Theory]
    [InlineData("bafkreicz44ewevuc3ds2k4ncwep2is2uyojynhz2jg5wppvbqax4ne3zoi")]
    [InlineData("bafyaaaa")]
    public void A_cid_of_another_codec_or_hash_has_no_other_version(string text) => Assert.False(Cid.Parse(text).TryGetOtherVersion(out _));
}
