using Cluster.Testing.FakeIpfs;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.Tests.Rest;
using Ipld;

namespace Cluster.Gateway.Tests.Adder;

/// <summary>Adds through a gateway that can reach the local IPFS daemon.</summary>
public sealed class DirectImportTests
{
    private const string Multipart = "Content-Type: multipart/form-data; boundary=b";
    private static readonly string Content = string.Concat(Enumerable.Range(0, 100_000).Select(n => $"{n:0000000000}\n"));
    private static readonly string File = $"--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.txt\"\r\n\r\n{Content}\r\n--b--\r\n";

    [Fact]
    public async Task Blocks_go_directly_to_the_daemon_which_pins_their_root()
    {
        await using var daemon = new ImportingDaemon();
        await using FakePeer peer = await FakePeer.StartAsync(daemon.Daemon);
        RawAnswer answer = peer.Request("POST", "/add", File, Multipart);
        Assert.Empty(answer.Trailers);
        Cid root = Cid.FromBytes(Assert.Single(peer.Cluster.Pins.Keys).Span);
        Assert.Equal([root], daemon.Pins);
        Assert.Equal(Content, string.Concat(DagPbNode.Decode(daemon.Blocks[root]).Links.Select(link => Text(daemon.Blocks[link.Cid]))));
        Assert.Empty(peer.Connector.Blocks);

        // The same file through the connector gives the same blocks.
        await using FakePeer other = await FakePeer.StartAsync();
        Assert.Equal(other.Request("POST", "/add", File, Multipart).Body, answer.Body);
        Assert.Equal(
            other.Connector.Blocks.Select(block => (block.Key.ToBase64(), block.Value.ToBase64())).Order(),
            daemon.Blocks.Select(block => (Convert.ToBase64String(block.Key.Bytes), Convert.ToBase64String(block.Value))).Order());
    }

    [Theory]
    [InlineData("?no-pin=true")]
    [InlineData("?shard=true&shard-size=100000000")]
    public async Task What_is_not_pinned_as_a_whole_is_not_pinned_by_the_import(string query)
    {
        await using var daemon = new ImportingDaemon();
        await using FakePeer peer = await FakePeer.StartAsync(daemon.Daemon);
        Assert.Empty(peer.Request("POST", $"/add{query}", File, Multipart).Trailers);
        Assert.NotEmpty(daemon.Blocks);
        Assert.Empty(daemon.Pins);
    }

    [Fact]
    public async Task An_add_that_ends_before_its_first_block_reports_its_own_error()
    {
        await using var daemon = new ImportingDaemon();
        await using FakePeer peer = await FakePeer.StartAsync(daemon.Daemon);
        Assert.Equal(
            "block doesn't fit in empty shard: shard size too small?",
            Assert.Single(peer.Request("POST", "/add?shard=true&shard-size=10", File, Multipart).Trailers).Value);
    }

    [Fact]
    public async Task Another_daemon_than_that_of_the_connector_gets_nothing()
    {
        await using var daemon = new ImportingDaemon();
        await using FakePeer peer = await FakePeer.StartAsync(daemon.Daemon);
        peer.Connector.DaemonId = "12D3KooWRN8KRjpyg9rsW2w7StbBRGper65psTZm68cjud9KAkaW";
        Assert.Empty(peer.Request("POST", "/add", File, Multipart).Trailers);
        Assert.Empty(daemon.Blocks);
        Assert.NotEmpty(peer.Connector.Blocks);
    }

    [Fact]
    public async Task A_full_disk_is_named()
    {
        await using var daemon = new ImportingDaemon { Failure = "write /blocks/x: no space left on device" };
        await using FakePeer peer = await FakePeer.StartAsync(daemon.Daemon);
        RawAnswer answer = peer.Request("POST", "/add", File, Multipart);
        string error = Assert.Single(answer.Trailers).Value;
        Assert.Matches("^failed to put block on all destinations: peer .+: the disk of the IPFS daemon is full", error);
        Assert.EndsWith("no space left on device", error, StringComparison.Ordinal);
        Assert.Empty(peer.Cluster.Pins);
    }

    [Fact]
    public async Task A_block_that_an_import_refuses_is_put_by_itself()
    {
        await using var daemon = new ImportingDaemon();
        await using FakePeer peer = await FakePeer.StartAsync(daemon.Daemon);
        byte[] large = new byte[9 * 1024 * 1024];
        Cid cid = CidPrefix.V1.Sum(Multicodec.Raw, large);
        using var car = new MemoryStream();
        await CarWriter.WriteHeaderAsync(car, [cid], default);
        await CarWriter.WriteBlockAsync(car, cid, large, default);
        string body = $"--b\r\nContent-Disposition: form-data; filename=x.car\r\n\r\n{System.Text.Encoding.Latin1.GetString(car.ToArray())}\r\n--b--\r\n";
        using var client = new RawHttp(peer.Endpoint);
        client.Send($"POST /add?format=car&no-pin=true HTTP/1.1\r\nHost: x\r\n{Multipart}\r\nContent-Length: {body.Length}\r\n\r\n");
        client.Send(System.Text.Encoding.Latin1.GetBytes(body));
        Assert.Empty(client.Read().Trailers);
        Assert.Equal(cid, Assert.Single(daemon.Blocks).Key);
        Assert.Single(daemon.Daemon.Received, request => request.Command.StartsWith("block/put", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 0)]
    public async Task An_add_outlives_a_restart_of_the_connector_but_pins_nothing_without_it(int restarts, int pins)
    {
        await using var daemon = new ImportingDaemon();
        await using FakePeer peer = await FakePeer.StartAsync(daemon.Daemon);
        peer.Connector.Restarts = restarts;
        Assert.Equal(1 - pins, peer.Request("POST", "/add", File, Multipart).Trailers.Count);
        Assert.Equal((pins, pins), (daemon.Pins.Count, peer.Cluster.Pins.Count));
    }

    private static string Text(byte[] leaf) => System.Text.Encoding.ASCII.GetString(UnixFsNode.Decode(DagPbNode.Decode(leaf).Data!.Value.Span).Data!.Value.Span);
}
