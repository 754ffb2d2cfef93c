using System.Text.Json.Nodes;
using Cluster.Contracts.V1;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.Tests.Rest;
using Cluster.Testing.FakeIpfs;
using Google.Protobuf;

namespace Cluster.Gateway.Tests.IpfsProxy;

public sealed class CommandTests
{
    private const string A = "QmNz2AoxB9J7CNoyUYShnSqRcW2R9PQmEsHqViCpSQn3kH";
    private const string B = "bafkreihg3vflv7r4inrtjfdb3i46n3gpwek3xc4m3vj7umufe4skunw66i";
    private const string Multipart = "Content-Type: multipart/form-data; boundary=b";
    private const string File = "--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"a.txt\"\r\n\r\ncurl add\n\r\n--b--\r\n";

    private static ByteString Bytes(string cid) => ByteString.CopyFrom(Ipld.Cid.Parse(cid).Bytes);

    private static string Error(string message) => $"{{\"Message\":\"{message}\",\"Code\":0,\"Type\":\"error\"}}";

    [Theory]
    [InlineData("POST", "pin/add?arg=" + A)]
    [InlineData("GET", "pin/add?arg=" + A)]
    [InlineData("PUT", "pin/add/" + A)]
    [InlineData("POST", "pin%2Fadd?arg=" + A)]
    public async Task Pins_are_added_to_the_pinset(string method, string command)
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        RawAnswer response = proxy.Request(method, command);
        Assert.Equal($"{{\"Pins\":[\"{A}\"]}}", response.Body);
        Assert.Equal("ipfs-cluster/ipfsproxy/1.1.6", response["Server"]);
        Assert.Equal(PinMode.Recursive, proxy.Peer.Cluster.Pins[Bytes(A)].Options.Mode);
        Assert.Empty(proxy.Forwarded);
    }

    [Fact]
    public async Task Several_pins_are_added_and_removed_with_one_request()
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        Assert.Equal($"{{\"Pins\":[\"{A}\",\"{B}\"]}}", proxy.Post($"pin/add?arg={A}&arg={B}").Body);
        Assert.Equal(2, proxy.Peer.Cluster.Pins.Count);
        Assert.Equal($"{{\"Pins\":[\"{B}\",\"{A}\"]}}", proxy.Post($"pin/rm?arg={B}&arg={A}").Body);
        Assert.Empty(proxy.Peer.Cluster.Pins);
    }

    [Fact]
    public async Task Arguments_are_read_from_the_body_too()
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        string body = $"--b\r\nContent-Disposition: form-data; name=\"file\"; filename=\"stdin\"\r\n\r\n{B}\n\n/ipfs/{A}\n\r\n--b--\r\n";
        Assert.Equal($"{{\"Pins\":[\"{A}\",\"{B}\",\"{A}\"]}}", proxy.Post($"pin/add?arg={A}", body, Multipart).Body);
    }

    [Fact]
    public async Task A_bad_argument_prevents_all_pins()
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        RawAnswer response = proxy.Post($"pin/add?arg={A}&arg=foo");
        Assert.Equal(500, response.Status);
        Assert.Equal(Error("Error parsing IPFS Path: invalid path \\\"foo\\\": path does not have enough components"), response.Body);
        Assert.Empty(proxy.Peer.Cluster.Pins);
    }

    [Theory]
    [InlineData("recursive=false")]
    [InlineData("r=false")]
    [InlineData("type=direct")]
    public async Task Direct_pins_can_be_requested_and_have_names(string option)
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        Assert.Equal(200, proxy.Post($"pin/add?arg={A}&name=my+name&{option}").Status);
        PinOptions options = Assert.Single(proxy.Peer.Cluster.Pins.Values).Options;
        Assert.Equal((PinMode.Direct, "my name"), (options.Mode, options.Name));
    }

    [Fact]
    public async Task A_recursive_pin_stays_when_its_node_is_pinned_directly()
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        proxy.Post($"pin/add?arg={A}&name=first");
        Assert.Equal($"{{\"Pins\":[\"{A}\"]}}", proxy.Post($"pin/add?arg={A}&recursive=false").Body);
        PinOptions options = Assert.Single(proxy.Peer.Cluster.Pins.Values).Options;
        Assert.Equal((PinMode.Recursive, "first"), (options.Mode, options.Name));
    }

    [Theory]
    [InlineData("pin/ls", "{\"Keys\":{A:{\"Type\":\"recursive\"},B:{\"Type\":\"direct\"}}}")]
    [InlineData("pin/ls?type=recursive", "{\"Keys\":{A:{\"Type\":\"recursive\"}}}")]
    [InlineData("pin/ls?type=direct&stream=true", "{\"Cid\":B,\"Type\":\"direct\"}\n")]
    [InlineData("pin/ls?type=indirect", "{\"Keys\":{}}")]
    [InlineData("pin/ls?names=true&type=recursive", "{\"Keys\":{A:{\"Type\":\"recursive\",\"Name\":\"first\"}}}")]
    [InlineData("pin/ls?name=irs&stream=true", "{\"Cid\":A,\"Name\":\"first\",\"Type\":\"recursive\"}\n")]
    [InlineData("pin/ls?arg=" + B, "{\"Keys\":{B:{\"Type\":\"direct\"}}}")]
    [InlineData("pin/ls/" + A, "{\"Keys\":{A:{\"Type\":\"recursive\"}}}")]
    [InlineData("pin/ls?arg=/ipfs/" + A + "&arg=" + B + "&stream=true", "{\"Cid\":A,\"Type\":\"recursive\"}\n{\"Cid\":B,\"Type\":\"direct\"}")]
    public async Task Pins_are_listed_by_type_name_and_CID(string command, string expected)
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        proxy.Post($"pin/add?arg={A}&name=first");
        proxy.Post($"pin/add?arg={B}&recursive=false");
        string body = proxy.Post(command).Body;
        string wanted = expected.Replace("A:", $"\"{A}\":").Replace("B:", $"\"{B}\":").Replace(":A,", $":\"{A}\",").Replace(":B,", $":\"{B}\",");
        if (command == "pin/ls") Assert.True(JsonNode.DeepEquals(JsonNode.Parse(wanted), JsonNode.Parse(body)), body);
        else Assert.Equal(wanted, body);
    }

    [Theory]
    [InlineData("pin/ls?arg=" + B, 500, "Error: path '" + B + "' is not pinned")]
    [InlineData("pin/ls?arg=" + A + "&type=direct", 500, "Error: path '" + A + "' is not pinned")]
    [InlineData("pin/ls?arg=f", 500, "invalid cid: cid too short")]
    [InlineData("pin/ls?type=bogus", 500, "invalid type 'bogus', must be one of {direct, indirect, recursive, all}")]
    [InlineData("pin/rm?arg=" + B, 500, "pin is not part of the pinset")]
    [InlineData("pin/rm?arg=/ipfs/" + A + "/x", 500, "pin is not part of the pinset")]
    [InlineData("pin/add", 500, "Error parsing IPFS Path: invalid path \\\"\\\": path does not have enough components")]
    [InlineData("pin/add?arg=%zz", 500, "Error parsing IPFS Path: invalid path \\\"\\\": path does not have enough components")]
    [InlineData("pin/add?arg=" + A + "&recursive=perhaps", 400, "could not convert value \\\"perhaps\\\" to type \\\"bool\\\" (for option \\\"-recursive\\\")")]
    [InlineData("pin/update", 400, "argument \\\"from-path\\\" is required")]
    [InlineData("pin/update?arg=" + A, 400, "argument \\\"to-path\\\" is required")]
    [InlineData("pin/update?arg=" + A + "&arg=foo", 500, "error parsing \\\"to-path\\\" argument: invalid path \\\"foo\\\": path does not have enough components")]
    [InlineData("add", 500, "error reading request: request Content-Type isn't multipart/form-data")]
    public async Task Errors_have_the_form_of_the_daemon(string command, int status, string message)
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        proxy.Post($"pin/add?arg={A}");
        RawAnswer response = proxy.Post(command);
        Assert.Equal(status, response.Status);
        Assert.Equal(Error(message), response.Body);
        Assert.Equal("application/json", response["Content-Type"]);
    }

    [Theory]
    [InlineData("", new[] { B })]
    [InlineData("&unpin=false", new[] { A, B })]
    public async Task An_update_moves_a_pin(string option, string[] left)
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        proxy.Post($"pin/add?arg={A}");
        Assert.Equal($"{{\"Pins\":[\"{A}\",\"{B}\"]}}", proxy.Post($"pin/update?arg={A}&arg={B}{option}").Body);
        Assert.Equal(left.Select(Bytes).ToHashSet(), proxy.Peer.Cluster.Pins.Keys.ToHashSet());
        Assert.Equal(Bytes(A), proxy.Peer.Cluster.Pins[Bytes(B)].Options.PinUpdate);
    }

    [Fact]
    public async Task An_update_of_a_pin_to_itself_keeps_it()
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        proxy.Post($"pin/add?arg={A}");
        Assert.Equal($"{{\"Pins\":[\"{A}\",\"{A}\"]}}", proxy.Post($"pin/update?arg={A}&arg={A}").Body);
        Assert.Single(proxy.Peer.Cluster.Pins);
    }

    [Fact]
    public async Task An_upload_is_added_to_the_cluster()
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        RawAnswer response = proxy.Post("add?pin-name=mine", File, Multipart);
        Assert.Equal("{\"Name\":\"a.txt\",\"Hash\":\"QmTLoaREXav7UuaCb7HjymPCq3uYroeWNaknd6qdmeGhUf\",\"Size\":\"17\"}\n", response.Body);
        Assert.Equal("1", response["X-Chunked-Output"]);
        Assert.Equal("mine", Assert.Single(proxy.Peer.Cluster.Pins.Values).Options.Name);
        Assert.NotEmpty(proxy.Peer.Connector.Blocks);
        Assert.Empty(proxy.Forwarded);
    }

    [Fact]
    public async Task Options_of_the_IPFS_command_apply_to_an_upload()
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        Assert.Contains("QmV6ob3BU9Yc5u7YmQo7zXXhDZXAigT8QBEEpHhXMQKdaq", proxy.Post("add?trickle=true&chunker=size-4&pin=false", File, Multipart).Body, StringComparison.Ordinal);
        Assert.Empty(proxy.Peer.Cluster.Pins);
    }

    [Fact]
    public async Task Only_hash_is_an_error_and_adds_nothing()
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        RawAnswer response = proxy.Post("add?only-hash=true", File, Multipart);
        Assert.Equal((500, Error("only-hash is not supported when adding to cluster")), (response.Status, response.Body));
        Assert.Empty(proxy.Peer.Connector.Blocks);
    }

    [Fact]
    public async Task Repository_sizes_are_sums_over_the_peers_that_respond()
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        ByteString[] others = [.. Enumerable.Range(1, 2).Select(n => ByteString.CopyFrom(Libp2p.PeerId.FromBytes([0, 36, 8, 1, 0x12, 32, .. new byte[31], (byte)n]).Bytes))];
        proxy.Peer.Cluster.Peerset = [FakePeer.PeerBytes, .. others];
        proxy.Peer.Network.Failing[others[1]] = "failed to dial";
        Assert.Equal("{\"RepoSize\":200,\"StorageMax\":2000,\"NumObjects\":0,\"RepoPath\":\"\",\"Version\":\"\"}", proxy.Post("repo/stat").Body);
    }

    [Theory]
    [InlineData("repo/gc", "{\"Key\":{\"/\":\"" + B + "\"}}\n{\"Key\":null}\n{\"Key\":null}\n", "one; two;")]
    [InlineData("repo/gc?stream-errors=true", "{\"Key\":{\"/\":\"" + B + "\"}}\n{\"Key\":null,\"Error\":\"one\"}\n{\"Key\":null,\"Error\":\"two\"}\n", null)]
    public async Task Garbage_of_all_peers_is_listed(string command, string body, string? trailer)
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync();
        proxy.Peer.Cluster.Collected =
        [
            new RepoGc { Peer = FakePeer.PeerBytes, Keys = { new RepoGcKey { Key = Bytes(B) }, new RepoGcKey { Error = "one" } } },
            new RepoGc { Peer = FakePeer.PeerBytes, Keys = { new RepoGcKey { Error = "two" } } },
        ];
        RawAnswer response = proxy.Post(command);
        Assert.Equal(body, response.Body);
        Assert.Equal(trailer is null ? [] : [trailer], response.Trailers.Select(t => t.Value));
    }

    [Fact]
    public async Task Blocks_and_nodes_are_stored_by_the_daemon_and_pinned_by_the_cluster()
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync(request => request.Command.Split('?')[0] switch
        {
            "block/put" => Step.Streamed([$"{{\"Key\":\"{A}\",\"Size\":4}}\n"], "produced block is over 1MiB"),
            "block/get" => Step.Answer(200, "data"),
            "dag/put" => Step.Streamed([$"{{\"Cid\":{{\"/\":\"{B}\"}}}}\n"]),
            _ => null,
        });
        RawAnswer block = proxy.Post("block/put?pin=true&format=v0", File, Multipart);
        Assert.Equal($"{{\"Key\":\"{A}\",\"Size\":4}}\n", block.Body);
        Assert.Equal(["produced block is over 1MiB"], block.Trailers.Select(t => t.Value));
        RawAnswer node = proxy.Post("dag/put?store-codec=dag-json&pin=true&hash=sha2-512", File, Multipart);
        Assert.Equal($"{{\"Cid\":{{\"/\":\"{B}\"}}}}\n", node.Body);
        Assert.Empty(node.Trailers);
        Assert.Equal(2, proxy.Peer.Cluster.Pins.Count);
        Assert.Equal(["data", "data"], proxy.Peer.Connector.Blocks.Values.Select(data => data.ToStringUtf8()));
        var puts = proxy.Forwarded.Where(request => request.Command.Contains("/put", StringComparison.Ordinal)).ToList();
        Assert.Equal(["block/put?format=v0&pin=false", "dag/put?hash=sha2-512&pin=false&store-codec=dag-json"], puts.Select(request => request.Command));
        Assert.All(puts, request => Assert.Equal("curl add\n", Assert.Single(request.Parts).Content));
    }

    [Fact]
    public async Task An_error_of_the_daemon_keeps_its_content_type()
    {
        await using ProxyFixture proxy = await ProxyFixture.StartAsync(
            request => request.Command.StartsWith("block/put", StringComparison.Ordinal) ? Step.Answer(400, "file argument 'data' is required\n", "text/plain; charset=utf-8") : null);
        RawAnswer response = proxy.Post("block/put?pin=true");
        Assert.Equal((400, "text/plain; charset=utf-8", "file argument 'data' is required\n"), (response.Status, response["Content-Type"], response.Body));
    }
}
