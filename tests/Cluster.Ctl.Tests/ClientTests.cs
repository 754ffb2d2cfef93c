using System.Net;
using System.Net.Sockets;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of handling the responses of peers.</summary>
public class ClientTests
{
    private const string Cid = "QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP";
    private const string PeerA = "12D3KooWA4Xop1JaT3MHxwYMkCepYsv4iPVopMXwCz5iHYdBfeSB";
    private const string PeerB = "12D3KooWK99VoVxNE7XzyBwXEzW7xhK7Gpv85r9F3V3fyKSUKPH5";

    [Fact]
    public async Task Items_before_a_late_failure_are_printed_and_the_failure_ends_with_code_2()
    {
        await using var peer = new StubPeer(StubPeer.Stream([Status("pinned"), Status("pinning")], "", "some failure", "another"));

        var run = await CtlResult.OfAsync("--host", peer.Host, "status");

        Assert.Equal(2, run.Exit);
        Assert.Equal(2, run.Output.Split(Cid).Length - 1);
        Assert.EndsWith("An error occurred:\n  Code: 500\n  Message: some failure; another\n", run.Output);
    }

    // LOCALHOST is no name that the program knows as this machine's.
    [Theory]
    [InlineData("/ip4/127.0.0.1", false, (byte)'G')]
    [InlineData("/dns4/LOCALHOST", false, 0x16)]
    [InlineData("/dns4/LOCALHOST", true, (byte)'G')]
    public async Task A_key_leaves_the_machine_only_over_TLS_unless_that_is_declined(string host, bool forceHttp, byte firstByte)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var port = ((IPEndPoint)listener.LocalEndpoint).Port;
        var run = CtlResult.OfAsync("--host", $"{host}/tcp/{port}", "--key", "secret", $"--force-http={forceHttp}", "id");
        var start = new byte[1];
        using (var client = await listener.AcceptTcpClientAsync(timeout.Token))
        {
            await client.GetStream().ReadExactlyAsync(start, timeout.Token);
            listener.Stop();
        }

        await run;
        Assert.Equal(firstByte, start[0]);
    }

    [Theory]
    [InlineData("/https")]
    [InlineData("/tls/http")]
    public async Task A_host_that_names_TLS_is_greeted_with_a_handshake(string suffix)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var run = CtlResult.OfAsync("--host", $"/ip4/127.0.0.1/tcp/{((IPEndPoint)listener.LocalEndpoint).Port}{suffix}", "id");
        var start = new byte[2];
        using (var client = await listener.AcceptTcpClientAsync(timeout.Token))
        {
            await client.GetStream().ReadExactlyAsync(start, timeout.Token);
            listener.Stop();
        }

        Assert.Equal([0x16, 0x03], start);
        Assert.Contains("https://127.0.0.1", (await run).Output);
    }

    [Fact]
    public async Task A_missing_socket_is_called_a_missing_file() => Assert.Contains(
        "connect: no such file or directory",
        (await CtlResult.OfAsync("--host", $"/unix{Path.GetTempPath()}{Guid.NewGuid():N}", "id")).Output);

    [Theory]
    [InlineData(414)]
    [InlineData(431)]
    public async Task A_request_with_too_long_a_head_names_the_setting(int status)
    {
        await using var peer = new StubPeer(StubPeer.Json("", status));

        var run = await CtlResult.OfAsync("--host", peer.Host, "pin", "add", Cid);

        Assert.Equal(2, run.Exit);
        Assert.Contains("max_header_bytes", run.Output);
    }

    [Fact]
    public async Task A_list_in_json_is_a_row_of_documents()
    {
        await using var peer = new StubPeer(StubPeer.Stream([Status("pinned"), Status("remote")], ""));

        var run = await CtlResult.OfAsync("--host", peer.Host, "--enc=json", "status");

        Assert.Equal(0, run.Exit);
        Assert.Equal(2, run.Output.Split("\n}\n").Length - 1);
        Assert.StartsWith("{\n    \"cid\": \"" + Cid, run.Output);
    }

    [Fact]
    public async Task An_empty_list_prints_nothing()
    {
        await using var peer = new StubPeer("HTTP/1.1 204 No Content\r\nTrailer: X-Stream-Error\r\n\r\n");

        Assert.Equal(new CtlResult(0, "", ""), await CtlResult.OfAsync("--host", peer.Host, "pin", "ls"));
    }

    [Fact]
    public async Task A_filter_of_several_statuses_requests_only_these()
    {
        await using var peer = new StubPeer("HTTP/1.1 204 No Content\r\n\r\n");

        await CtlResult.OfAsync("--host", peer.Host, "status", "--filter", "pinned, pin_error");

        Assert.StartsWith("GET /pins?local=false&filter=pin_error%2Cpinned&cids= HTTP/1.1\r\n", peer.Requests.Single());
    }

    [Fact]
    public async Task The_next_endpoint_is_asked_when_one_does_not_answer()
    {
        // Bound but not listening, so that connections are refused and no other process gets the port.
        using var gone = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        gone.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var host = $"/ip4/127.0.0.1/tcp/{((IPEndPoint)gone.LocalEndPoint!).Port}";
        await using var peer = new StubPeer(StubPeer.Json("{\"version\":\"1.1.6\"}"));

        Assert.Equal(new CtlResult(0, "1.1.6\n", ""), await CtlResult.OfAsync("--host", $"{host},{peer.Host}", "version"));
    }

    [Fact]
    public async Task The_code_of_the_body_counts_not_the_status_line()
    {
        await using var peer = new StubPeer(StubPeer.Json("{\"code\":404,\"message\":\"pin is not part of the pinset\"}", 500));

        var run = await CtlResult.OfAsync("--host", peer.Host, "pin", "ls", Cid);

        Assert.Equal(2, run.Exit);
        Assert.Equal("An error occurred:\n  Code: 404\n  Message: pin is not part of the pinset\n", run.Output);
    }

    [Fact]
    public async Task A_body_that_is_no_json_is_shown_as_it_is()
    {
        await using var peer = new StubPeer("HTTP/1.1 502 Bad Gateway\r\nContent-Length: 4\r\n\r\noops");

        Assert.Equal("An error occurred:\n  Code: 502\n  Message: oops\n", (await CtlResult.OfAsync("--host", peer.Host, "id")).Output);
    }

    [Fact]
    public async Task A_page_instead_of_json_is_an_error_of_the_peer()
    {
        await using var peer = new StubPeer("HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\n<html>");

        var run = await CtlResult.OfAsync("--host", peer.Host, "version");

        Assert.Equal(2, run.Exit);
        Assert.Contains("invalid character '<' looking for beginning of value", run.Output);
    }

    [Fact]
    public async Task A_redirect_is_followed()
    {
        await using var peer = new StubPeer(
            "HTTP/1.1 307 Temporary Redirect\r\nLocation: /version\r\nContent-Length: 0\r\n\r\n", StubPeer.Json("{\"version\":\"x\"}"));

        Assert.Equal("x\n", (await CtlResult.OfAsync("--host", peer.Host, "version")).Output);
    }

    [Fact]
    public async Task Credentials_are_sent()
    {
        await using var peer = new StubPeer(StubPeer.Json("{\"version\":\"x\"}"));

        await CtlResult.OfAsync("--host", peer.Host, "-f", "--basic-auth", "user:pass:word", "version");

        Assert.Contains("\r\nAuthorization: Basic " + Convert.ToBase64String("user:pass:word"u8) + "\r\n", peer.Requests.Single());
    }

    [Fact]
    public async Task A_peer_that_is_silent_ends_with_the_timeout()
    {
        await using var peer = new StubPeer("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n{");

        var run = await CtlResult.OfAsync("--host", peer.Host, "--timeout", "1", "id");

        Assert.Equal(1, run.Exit);
    }

    [Theory]
    [InlineData("id")]
    [InlineData("status")]
    [InlineData("pin", "ls")]
    public async Task A_timeout_is_named_as_such(params string[] command)
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        // Two timers that expire together must not decide about the message.
        await Task.WhenAll(CheckAsync(), CheckAsync(), CheckAsync());

        async Task CheckAsync()
        {
            var run = await CtlResult.OfAsync(["--host", $"/ip4/127.0.0.1/tcp/{((IPEndPoint)silent.LocalEndpoint).Port}", "--timeout", "1", .. command]);
            Assert.Equal(1, run.Exit);
            Assert.EndsWith(": context deadline exceeded (Client.Timeout exceeded while awaiting headers)\n", run.Output);
        }
    }

    [Theory]
    [InlineData]
    [InlineData("--wait-timeout", "2000h")]
    public async Task Waiting_ends_when_every_peer_has_it_or_is_remote(params string[] options)
    {
        var pin = "{\"cid\":\"" + Cid + "\",\"type\":\"pin\",\"replication_factor_min\":-1,\"replication_factor_max\":-1}";
        await using var peer = new StubPeer(StubPeer.Json(pin), StubPeer.Json(Status("pinning")), StubPeer.Json(Status("pinned")));

        var run = await CtlResult.OfAsync(["--host", peer.Host, "pin", "add", "--wait", .. options, Cid]);

        Assert.Equal(0, run.Exit);
        Assert.Contains("PINNED", run.Output);
        Assert.Equal(3, peer.Requests.Count);
    }

    [Fact]
    public async Task A_request_may_have_months()
    {
        await using var peer = new StubPeer(StubPeer.Json("{\"version\":\"x\"}"));

        var run = await CtlResult.OfAsync("--host", peer.Host, "--timeout", "5000000", "version");

        Assert.Equal((0, "x\n"), (run.Exit, run.Output));
    }

    [Fact]
    public async Task Waiting_gives_up_when_a_peer_fails()
    {
        var pin = "{\"cid\":\"" + Cid + "\",\"type\":\"pin\",\"replication_factor_min\":-1,\"replication_factor_max\":-1}";
        await using var peer = new StubPeer(StubPeer.Json(pin), StubPeer.Json(Status("pin_error")));

        var run = await CtlResult.OfAsync("--host", peer.Host, "pin", "add", "--wait", Cid);

        Assert.Equal(1, run.Exit);
        Assert.StartsWith("error waiting for pin status: the pin failed on node1: pin_error. ", run.Error);
    }

    [Fact]
    public async Task Waiting_outlasts_a_peer_that_does_not_answer()
    {
        var pin = "{\"cid\":\"" + Cid + "\",\"type\":\"pin\",\"replication_factor_min\":-1,\"replication_factor_max\":-1}";
        await using var peer = new StubPeer(StubPeer.Json(pin), StubPeer.Json(Status("cluster_error")), StubPeer.Json(Status("pinned")));

        var run = await CtlResult.OfAsync("--host", peer.Host, "pin", "add", "--wait", Cid);

        Assert.Equal((0, ""), (run.Exit, run.Error));
        Assert.Contains("PINNED", run.Output);
    }

    [Fact]
    public async Task Folders_are_sent_before_their_children_by_name_and_hidden_files_left_out()
    {
        var folder = Directory.CreateTempSubdirectory("ctl-add-");
        try
        {
            Directory.CreateDirectory(Path.Combine(folder.FullName, "tree", "sub"));
            File.WriteAllText(Path.Combine(folder.FullName, "tree", "b é.txt"), "bee");
            File.WriteAllText(Path.Combine(folder.FullName, "tree", ".hidden"), "no");
            File.WriteAllText(Path.Combine(folder.FullName, "tree", "sub", "c.txt"), "sea");
            File.CreateSymbolicLink(Path.Combine(folder.FullName, "tree", "a"), "b é.txt");
            var added = "{\"name\":\"tree\",\"cid\":\"" + Cid + "\",\"size\":3}";
            await using var peer = new StubPeer(StubPeer.Stream([added]));

            var run = await CtlResult.OfAsync("--host", peer.Host, "add", "-r", Path.Combine(folder.FullName, "tree"));

            Assert.Equal((0, $"added {Cid} tree\n"), (run.Exit, run.Output));
            Assert.StartsWith("note: left out .hidden.", run.Error);
            var names = peer.Requests.Single().Split("filename=\"").Skip(1).Select(part => part.Split('"')[0]);
            Assert.Equal(["tree", "tree%2Fa", "tree%2Fb+%C3%A9.txt", "tree%2Fsub", "tree%2Fsub%2Fc.txt"], names);
            Assert.Contains("Content-Type: application/symlink\r\n\r\nb é.txt", peer.Requests.Single());
            Assert.Contains("&shard-size=104857600&stream-channels=true&", peer.Requests.Single());
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task The_graph_marks_the_asked_peer_trust_and_missing_daemons()
    {
        var graph = $$$"""
            {"cluster_id":"{{{PeerA}}}","id_to_peername":{"{{{PeerA}}}":"a","{{{PeerB}}}":"b"},"ipfs_links":{"QmcgpsyWgH8Y8ajJz1Cu72KnS5uo2Aa2LpzU7kinSupNKC":[]},
            "cluster_links":{"{{{PeerA}}}":["{{{PeerB}}}"],"{{{PeerB}}}":[]},"cluster_trust_links":{"{{{PeerB}}}":true},
            "cluster_to_ipfs":{"{{{PeerA}}}":"QmcgpsyWgH8Y8ajJz1Cu72KnS5uo2Aa2LpzU7kinSupNKC"}}
            """;
        await using var peer = new StubPeer(StubPeer.Json(graph));

        var dot = (await CtlResult.OfAsync("--host", peer.Host, "health", "graph")).Output;

        Assert.Contains("\nC0 [label=< <B> a </B> <BR/> <B> 12*dBfeSB </B> > group=\"" + PeerA, dot);
        Assert.Contains("\nC0 -> T1\n", dot);
        Assert.Contains("\nC0 -> I0\nT1 -> I1 [ style=\"dotted\" ]\n", dot);
        Assert.EndsWith("cluster */\n}", dot);
    }

    private static string Status(string status) =>
        "{\"cid\":\"" + Cid + "\",\"name\":\"\",\"allocations\":[],\"origins\":[],\"created\":\"2024-05-01T10:00:00Z\",\"metadata\":null,\"peer_map\":{"
        + "\"" + PeerA + "\":{\"peername\":\"node1\",\"status\":\"" + status + "\",\"timestamp\":\"2024-05-01T10:00:00Z\",\"error\":\"\",\"attempt_count\":0,\"priority_pin\":false},"
        + "\"" + PeerB + "\":{\"peername\":\"node2\",\"status\":\"remote\",\"timestamp\":\"2024-05-01T10:00:00Z\",\"error\":\"\",\"attempt_count\":0,\"priority_pin\":false}}}";
}
