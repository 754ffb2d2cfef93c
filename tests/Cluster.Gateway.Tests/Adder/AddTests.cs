using Cluster.Contracts.V1;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.Tests.Rest;

namespace Cluster.Gateway.Tests.Adder;

public sealed class AddTests
{
    private const string FilePart = "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.txt\"\r\nContent-Type: application/octet-stream\r\n\r\na\n\r\n";
    private const string UnendedPart = "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"b.txt\"\r\nContent-Type: application/octet-stream\r\n\r\nb\n";
    private const string File = FilePart + "--b--\r\n";
    private const string Multipart = "Content-Type: multipart/form-data; boundary=b";
    private const string Added = """{"name":"a.txt","cid":"Qmbvkmk9LFsGneteXk3G7YLqtLVME566ho6ibaQZZVHaC9","size":10,"allocations":["12D3KooWHfVCWrdyYBK6RtzKWwcUJv2mZTfLHi4aRXhpHZrgKpsf"]}""";

    private static readonly string LargeFile = File.Replace(
        "a\n\r\n", string.Concat(Enumerable.Range(0, 1_000_000).Select(n => $"{n:0000000000}\n")) + "\r\n", StringComparison.Ordinal);

    [Fact]
    public async Task A_file_becomes_blocks_and_a_pin()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        RawAnswer answer = peer.Request("POST", "/add?name=n", File, Multipart);
        Assert.Equal(200, answer.Status);
        Assert.Equal(Added + "\n", answer.Body);
        Assert.Equal("1", answer["X-Chunked-Output"]);
        Assert.Equal("no-cache", answer["Cache-Control"]);
        Assert.Empty(answer.Trailers);
        Assert.Single(peer.Connector.Blocks);
        Assert.Equal("n", Assert.Single(peer.Cluster.Pins.Values).Options.Name);
    }

    [Theory]
    [InlineData("/add")]
    [InlineData("/add?stream-channels=false")]
    public async Task Small_uploads_share_a_connection(string target)
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        using var client = new RawHttp(peer.Endpoint);
        for (int i = 0; i < 3; i++)
        {
            RawAnswer answer = client.Exchange(CreateHead(target, File.Length) + File);
            Assert.Contains(Added, answer.Body, StringComparison.Ordinal);
            Assert.Null(answer["Connection"]);
        }
    }

    [Fact]
    public async Task The_rest_of_a_small_upload_that_has_failed_is_not_taken_for_a_request()
    {
        const string Invalid = "--b\r\nContent-Type: text/plain\r\n\r\n";
        const string Rest = "GET /nothing HTTP/1.1\r\nHost: x\r\n\r\n";
        await using FakePeer peer = await FakePeer.StartAsync();
        using var client = new RawHttp(peer.Endpoint);
        RawAnswer failed = client.Exchange(CreateHead("/add", Invalid.Length + Rest.Length) + Invalid);
        Assert.Equal("multipart: part without Content-Disposition", Assert.Single(failed.Trailers).Value);
        Assert.Equal(Added + "\n", client.Exchange(Rest + CreateHead("/add", File.Length) + File).Body);
    }

    [Fact]
    public async Task The_connection_is_closed_after_an_upload_of_a_large_or_unknown_length()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        string large = File.Replace("a\n", new string('a', 256 * 1024), StringComparison.Ordinal);
        Assert.Equal("close", peer.Request("POST", "/add", large, Multipart)["Connection"]);
        string head = $"POST /add HTTP/1.1\r\nHost: x\r\n{Multipart}\r\nTransfer-Encoding: chunked\r\n\r\n";
        Assert.Equal("close", RawHttp.Once(peer.Endpoint, $"{head}{File.Length:x}\r\n{File}\r\n0\r\n\r\n")["Connection"]);
    }

    private static string CreateHead(string target, int length) =>
        $"POST {target} HTTP/1.1\r\nHost: x\r\n{Multipart}\r\nContent-Length: {length}\r\n\r\n";

    [Fact]
    public async Task Allocations_that_are_no_peer_IDs_are_rejected()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        Assert.Equal(400, peer.Request("POST", "/add?replication=1&user-allocations=peer3", File, Multipart).Status);
        Assert.Empty(peer.Cluster.Pins);
    }

    [Fact]
    public async Task Buffered_the_objects_come_as_an_array()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        RawAnswer answer = peer.Request("POST", "/add?stream-channels=false", File, Multipart);
        Assert.Equal($"[{Added}]\n", answer.Body);
        Assert.Null(answer["X-Chunked-Output"]);
        Assert.Null(answer["Trailer"]);
    }

    [Fact]
    public async Task The_answer_starts_before_the_upload_ends()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        using var client = new RawHttp(peer.Endpoint);
        client.Send($"POST /add HTTP/1.1\r\nHost: x\r\n{Multipart}\r\nTransfer-Encoding: chunked\r\n\r\n");
        client.Send($"{FilePart.Length + UnendedPart.Length:x}\r\n{FilePart}{UnendedPart}\r\n");
        client.AwaitHead();
        client.Send("9\r\n\r\n--b--\r\n\r\n0\r\n\r\n");
        Assert.StartsWith(Added + "\n", client.Read().Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_client_that_expects_100_Continue_gets_it()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        using var client = new RawHttp(peer.Endpoint);
        client.Send($"POST /add HTTP/1.1\r\nHost: x\r\n{Multipart}\r\nExpect: 100-continue\r\nContent-Length: {File.Length}\r\n\r\n");
        client.AwaitHead();
        client.Send(File);
        Assert.Equal(Added + "\n", client.Read().Body);
    }

    [Theory]
    [InlineData("/add?cid-version=x", 400)]
    [InlineData("/nothing", 404)]
    [InlineData("/version", 405)]
    public async Task A_request_that_is_rejected_before_100_Continue_closes_the_connection(string target, int status)
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        RawAnswer answer = RawHttp.Once(
            peer.Endpoint, $"POST {target} HTTP/1.1\r\nHost: x\r\n{Multipart}\r\nExpect: 100-continue\r\nContent-Length: 9\r\n\r\n");
        Assert.Equal((status, "close"), (answer.Status, answer["Connection"]));
    }

    [Fact]
    public async Task A_client_that_goes_away_pins_nothing()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        using (var client = new RawHttp(peer.Endpoint))
        {
            client.Send($"POST /add HTTP/1.1\r\nHost: x\r\n{Multipart}\r\nContent-Length: 1000000\r\n\r\n");
            client.Send(FilePart + UnendedPart);
            client.AwaitHead();
        }

        await peer.Ended.WaitAsync().WaitAsync(TimeSpan.FromSeconds(60));
        Assert.Empty(peer.Cluster.Pins);
    }

    [Fact]
    public async Task When_no_daemon_takes_the_blocks_nothing_is_pinned()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        peer.Connector.IsDown = true;
        RawAnswer answer = peer.Request("POST", "/add", File, Multipart);
        Assert.Equal(Added + "\n", answer.Body);
        Assert.Matches("^X-Stream-Error=failed to put block on all destinations: peer .+: .+", answer.Trailers.Select(t => $"{t.Key}={t.Value}").Single());
        Assert.Empty(peer.Cluster.Pins);
    }

    [Fact]
    public async Task A_disk_that_fills_up_during_a_large_add_is_named()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        peer.Connector.MaxMessages = 2;
        // Write and response fail at the same time, in any order.
        for (int i = 0; i < 5; i++)
        {
            RawAnswer answer = peer.Request("POST", "/add", LargeFile, Multipart);
            Assert.Matches(
                "^failed to put block on all destinations: peer .+: the disk of the IPFS daemon is full: no space left on device$", Assert.Single(answer.Trailers).Value);
        }
    }

    private static readonly Google.Protobuf.ByteString[] Others = [.. Enumerable.Range(1, 2).Select(n => Google.Protobuf.ByteString.CopyFrom(
        Libp2p.PeerId.FromBytes([0, 36, 8, 1, 0x12, 32, .. new byte[31], (byte)n]).Bytes))];

    [Fact]
    public async Task Blocks_go_to_all_peers_that_are_to_hold_them_and_the_pin_names_those()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        peer.Cluster.BlockPeers = [Others[0], FakePeer.PeerBytes, Others[1]];
        RawAnswer answer = peer.Request("POST", "/add", File, Multipart);
        Assert.Empty(answer.Trailers);
        Assert.NotEmpty(peer.Connector.Blocks);
        foreach (var other in Others) Assert.Equal(peer.Connector.Blocks.OrderBy(b => b.Key.ToBase64()), peer.Network.Blocks[other].OrderBy(b => b.Key.ToBase64()));
        Assert.Equal(1, peer.Network.Streams);
        Assert.Equal(peer.Cluster.BlockPeers, Assert.Single(peer.Cluster.Pins.Values).Allocations);
    }

    [Fact]
    public async Task Peers_that_fail_are_left_out_while_one_remains()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        peer.Cluster.BlockPeers = [Others[0], FakePeer.PeerBytes, Others[1]];
        peer.Connector.IsDown = true;
        peer.Network.Failing[Others[0]] = "failed to dial";
        RawAnswer answer = peer.Request("POST", "/add", File, Multipart);
        Assert.Empty(answer.Trailers);
        Assert.NotEmpty(peer.Network.Blocks[Others[1]]);
        Assert.Equal(peer.Cluster.BlockPeers, Assert.Single(peer.Cluster.Pins.Values).Allocations);
    }

    [Fact]
    public async Task An_add_with_too_few_copies_and_no_substitute_says_how_many_it_has()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        (peer.Cluster.BlockPeers, peer.Cluster.MinCopies) = ([FakePeer.PeerBytes, Others[0]], 2);
        peer.Network.Failing[Others[0]] = "failed to dial";
        Assert.Matches(@"^stored 1 of 2 copies of Qmbvk\w+; peer 12D\w+: failed to dial$", Assert.Single(peer.Request("POST", "/add", File, Multipart).Trailers).Value);
        Assert.Empty(peer.Cluster.Pins);
    }

    [Fact]
    public async Task An_add_reports_what_each_peer_has_done_and_fails_if_its_wait_does()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        peer.Cluster.BlockPeers = [FakePeer.PeerBytes, .. Others];
        peer.Network.Pins = false;
        peer.Network.Failing[Others[0]] = "failed to dial";
        Delivery? delivery = null;
        peer.Cluster.AwaitCopies = request =>
        {
            delivery = request.Commit.Delivery;
            throw new Grpc.Core.RpcException(new(Grpc.Core.StatusCode.Internal, "stored 1 of 2 copies"));
        };

        Assert.Equal("stored 1 of 2 copies", Assert.Single(peer.Request("POST", "/add", File, Multipart).Trailers).Value);
        Assert.Equal([FakePeer.PeerBytes], delivery!.Pinned);
        Assert.Equal([Others[0]], delivery.Failed);
    }

    [Fact]
    public async Task The_length_of_an_upload_is_passed_to_the_allocation()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        Assert.Empty(peer.Request("POST", "/add", File, Multipart).Trailers);
        Assert.Equal(File.Length, peer.Cluster.AllocatedBytes);
    }

    [Fact]
    public async Task When_all_peers_fail_a_large_add_ends_before_its_upload()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        peer.Cluster.BlockPeers = Others;
        foreach (var other in Others) peer.Network.Failing[other] = "failed to dial";
        RawAnswer answer = peer.Request("POST", "/add", LargeFile, Multipart);
        Assert.Matches("^failed to put block on all destinations: peer \\w+: failed to dial; peer \\w+: failed to dial$", Assert.Single(answer.Trailers).Value);
        Assert.Empty(peer.Cluster.Pins);
        Assert.Empty(peer.Connector.Blocks);
    }

    [Fact]
    public async Task The_blocks_follow_the_route_and_the_pin_names_the_allocated_peers()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        peer.Cluster.BlockPeers = Others;
        Assert.Empty(peer.Request("POST", "/add?local=true", File, Multipart).Trailers);
        Assert.NotEmpty(peer.Connector.Blocks);
        Assert.Equal(0, peer.Network.Streams);
        Assert.Equal(Others, Assert.Single(peer.Cluster.Pins.Values).Allocations);
    }

    [Theory]
    [InlineData("", "--b--\r\n", "no files to add: the request has no file part")]
    [InlineData("", "--b\r\n\r\nx\n\r\n--b--\r\n", "multipart: part without Content-Disposition")]
    [InlineData("", "nothing", "multipart: NextPart: EOF")]
    [InlineData("chunker=nope", File, "unrecognized chunker option: nope")]
    [InlineData("hash=nope", File, "hash function name not known")]
    [InlineData("cid-version=2", File, "bad CID Version: unknown CID version: 2")]
    [InlineData("format=car", File, "unexpected EOF")]
    [InlineData("shard=true", File, "block doesn't fit in empty shard: shard size too small?")]
    [InlineData("nocopy=true", File, "missing file path or URL, can't create filestore reference")]
    public async Task An_error_in_an_upload_is_in_the_trailer_and_nothing_is_pinned(string query, string body, string error)
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        RawAnswer streamed = peer.Request("POST", $"/add?{query}", body, Multipart);
        Assert.Equal(200, streamed.Status);
        Assert.Equal([error], streamed.Trailers.Select(t => t.Value));
        RawAnswer buffered = peer.Request("POST", $"/add?stream-channels=false&{query}", body, Multipart);
        Assert.Equal(400, buffered.Status);
        Assert.Contains(error.Replace("'", "'"), buffered.Body);
        Assert.Empty(peer.Cluster.Pins);
    }

    [Fact]
    public async Task A_large_file_goes_through_in_pieces()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        const int size = 40_000_000;
        string head = "--b\r\nContent-Disposition: form-data; filename=big\r\n\r\n", tail = "\r\n--b--\r\n";
        using var client = new RawHttp(peer.Endpoint);
        client.Send($"POST /add?raw-leaves=true HTTP/1.1\r\nHost: x\r\n{Multipart}\r\nContent-Length: {head.Length + size + tail.Length}\r\n\r\n{head}");
        byte[] piece = new byte[1_000_000];
        for (int i = 0; i < size / piece.Length; i++)
        {
            BitConverter.TryWriteBytes(piece, i);
            for (int at = 0; at < piece.Length; at += 1000) BitConverter.TryWriteBytes(piece.AsSpan(at), i * 31 + at);
            client.Send(piece);
        }

        client.Send(tail);
        RawAnswer answer = client.Read();
        Assert.Empty(answer.Trailers);
        Assert.Equal(size, peer.Connector.Blocks.Where(block => block.Key[1] == 0x55).Sum(block => (long)block.Value.Length));
        Assert.Single(peer.Cluster.Pins);
    }

    [Fact, Trait("Category", "Slow")]
    public async Task The_lower_blocks_of_a_long_list_of_shards_are_pinned_on_all_peers()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        string file = string.Concat(Enumerable.Range(10_000, Ipld.ShardingSink.MaxLinks + 1).Select(n => $"{n,5000}"));
        string body = $"--b\r\nContent-Disposition: form-data; filename=f\r\n\r\n{file}\r\n--b--\r\n";
        const string query = "shard=true&shard-size=9500&chunker=size-5000&raw-leaves=true&name=s&replication-min=1&replication-max=1";
        Assert.Empty(peer.Request("POST", $"/add?{query}", body, Multipart).Trailers);
        Assert.Equal(
            ["s-clusterDAG", "s-clusterDAG-0", "s-clusterDAG-1"],
            peer.Cluster.Pins.Values.Where(pin => pin.Options.ReplicationFactorMin == -1).Select(pin => pin.Options.Name).Order());
    }

    [Fact]
    public async Task Shards_are_pinned_with_their_cluster_DAG()
    {
        await using FakePeer peer = await FakePeer.StartAsync();
        string body = $"--b\r\nContent-Disposition: form-data; filename=f\r\n\r\n{new string('x', 3000)}\r\n--b--\r\n";
        RawAnswer answer = peer.Request("POST", "/add?shard=true&shard-size=2500&chunker=size-1000&name=s", body, Multipart);
        Assert.Empty(answer.Trailers);
        Assert.EndsWith("\"s-clusterDAG\"", answer.Body.TrimEnd().Split('\n')[^1].Split(',')[0]);
        Assert.Equal(["s", "s-clusterDAG", "s-shard-0"], peer.Cluster.Pins.Values.Select(pin => pin.Options.Name).Order().Take(3));
    }
}
