using System.Net.Http.Headers;
using Cluster.Gateway.Tests.Rest;
using Ipld;

namespace Cluster.Gateway.Tests.Adder;

public sealed class WholeCarTests
{
    [Theory]
    [InlineData("whole=true", true, true)]
    [InlineData("whole=true", false, false)]
    [InlineData("whole=true&no-pin=true", false, false)]
    [InlineData("whole=true&shard=true&shard-size=1000000", false, false)]
    [InlineData("", false, true)]
    public async Task A_CAR_file_that_lacks_a_block_is_refused_if_it_must_be_whole(string query, bool hasLeaf, bool isAdded)
    {
        await using var peer = await FakePeer.StartAsync();
        using var client = new HttpClient { DefaultRequestHeaders = { UserAgent = { new ProductInfoHeaderValue("curl", "8") } } };
        using var body = new MultipartFormDataContent { { new ByteArrayContent(CreateCar(hasLeaf)), "file", "video.car" } };

        using var response = await client.PostAsync(new Uri($"http://{peer.Endpoint}/add?format=car&{query}"), body);

        Assert.Equal(isAdded ? 200 : 400, (int)response.StatusCode);
        Assert.Contains(isAdded ? "\"cid\"" : "lacks blocks", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        Assert.Equal(isAdded, !peer.Cluster.Pins.IsEmpty);
    }

    /// <summary>Each section is shorter than 128 bytes, so its length is one byte.</summary>
    private static byte[] CreateCar(bool hasLeaf)
    {
        byte[] data = [1, 2, 3];
        var leaf = CidPrefix.V1.Sum(Multicodec.Raw, data);
        var node = DagPbNode.Encode([new(leaf, "a", 3)], new UnixFsNode { Type = UnixFsType.Directory }.Encode());
        var root = CidPrefix.V1.Sum(Multicodec.DagPb, node);
        byte[] header = [0xA2, 0x65, .. "roots"u8, 0x81, 0xD8, 0x2A, 0x58, 37, 0, .. root.Bytes, 0x67, .. "version"u8, 1];
        byte[][] sections = [header, [.. root.Bytes, .. node], [.. leaf.Bytes, .. data]];
        return [.. sections.Take(hasLeaf ? 3 : 2).SelectMany(static section => section.Prepend((byte)section.Length))];
    }
}
