using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json.Nodes;
using Cluster.Contracts.V1;
using Cluster.Fuzzing;
using Cluster.Gateway.Tests.IpfsProxy;
using Cluster.Gateway.Tests.Rest;
using Cluster.Gateway.Transport;
using Cluster.RestClient;
using Cluster.Testing.FakeIpfs;
using Cluster.Testing.Services;
using Grpc.Core;

namespace Cluster.Gateway.Tests.Http;

public sealed class RelayTests
{
    private const string Multipart = "Content-Type: multipart/form-data; boundary=b";
    private const string Upload = "--b\r\nContent-Disposition: form-data; filename=\"a\"\r\n\r\na\r\n--b--\r\n";
    private const string Head = "POST /echo HTTP/1.0\r\nConnection: keep-alive\r\n";
    private const string Length = "Content-Length: 0\r\n";

    [Fact]
    public async Task An_HTTP_1_0_post_needs_no_length()
    {
        await using var server = await TestApiServer.StartAsync();
        using var client = new RawHttp(server.Endpoint);
        client.Send($"{Head}\r\n{Head}\r\n{Head}content-length: 2\r\n\r\nab");
        Assert.Equal(["\n", "\n", "ab\n"], Enumerable.Range(0, 3).Select(_ => client.Read().Body));
    }

    [Fact]
    public async Task Heads_get_their_length_however_they_are_cut_and_bodies_never()
    {
        const string WithBody = $"{Head}Content-Length: 47\r\n\r\n{Head}\r\n";
        for (int seed = 0; seed < 100; seed++)
            Assert.Equal($"{Head}{Length}\r\n{WithBody}", await ReadAsync(Encoding.Latin1.GetBytes($"{Head}\r\n{WithBody}"), seed));
    }

    [Fact]
    public void Fuzzed_heads_change_by_a_length_at_most() => FuzzRunner.Run(Fuzz, [Encoding.Latin1.GetBytes($"{Head}\r\n{Head}")], 2000, 6);

    [Theory]
    [InlineData(409, "X-Forwarded-For: ::1")]
    [InlineData(409, "Via: 1.1 proxy")]
    [InlineData(409, "X-Expects-Trailers: 1")]
    [InlineData(409, "Sec-Fetch-Site: same-origin")]
    [InlineData(409, "Connection: close\r\nUser-Agent: curl/8")]
    [InlineData(200, "Connection: close\r\nUser-Agent: go-ipfs-cmds/http")]
    [InlineData(409, "User-Agent: curl/8")]
    [InlineData(409, "User-Agent: python-requests/2.32")]
    [InlineData(200, "User-Agent: curl/8\r\nTE: trailers")]
    [InlineData(200, "User-Agent: Go-http-client/1.1")]
    [InlineData(200, "Accept: */*")]
    [InlineData(200, "Via: 1.1 proxy\r\nTE: trailers")]
    public async Task A_failed_add_has_an_error_status_where_trailers_are_dropped(int status, string headers)
    {
        await using var peer = await FakePeer.StartAsync();
        RawAnswer response = peer.Request("POST", "/add?replication=2", Upload, Multipart, headers);
        Assert.Equal(status, response.Status);
        Assert.Contains("not enough peers", status == 200 ? response.Trailers[0].Value : response.Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Curl_gets_no_CID_for_an_add_that_fails_after_its_last_byte()
    {
        await using var peer = await FakePeer.StartAsync();
        peer.Connector.IsDown = true;

        var response = peer.Request("POST", "/add", Upload, Multipart, "User-Agent: curl/8");

        Assert.Equal(500, response.Status);
        Assert.DoesNotContain("\"cid\"", response.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("replication=2", "NOT_ENOUGH_PEERS")]
    [InlineData("chunker=nonsense", "INVALID_ADD_OPTION")]
    public async Task Only_a_client_that_asks_gets_the_cause_of_a_failed_add(string query, string cause)
    {
        const string Asks = Contracts.ErrorCauses.RequestHeader + ": 1";
        await using var peer = await FakePeer.StartAsync();

        var plain = peer.Request("POST", $"/add?{query}", Upload, Multipart);
        var streamed = peer.Request("POST", $"/add?{query}", Upload, Multipart, Asks);
        var buffered = peer.Request("POST", $"/add?{query}", Upload, Multipart, $"{Asks}\r\nVia: 1.1 proxy");

        Assert.Equal([Assert.Single(plain.Trailers), new(Contracts.ErrorCauses.Header, cause)], streamed.Trailers);
        Assert.Equal(cause, buffered[Contracts.ErrorCauses.Header]);
    }

    [Fact]
    public async Task A_held_response_may_be_larger_than_its_memory()
    {
        await using var peer = await FakePeer.StartAsync();
        string name = new('n', 20_000);
        var parts = Enumerable.Range(0, 60).Select(i => $"--b\r\nContent-Disposition: form-data; filename=\"d/{name}{i}\"\r\n\r\na\r\n");
        RawAnswer response = peer.Request("POST", "/add?stream-channels=false", string.Concat(parts) + "--b--", Multipart);
        Assert.Equal(61, JsonNode.Parse(response.Body)!.AsArray().Count);
    }

    [NginxFact]
    public async Task Late_errors_are_failures_behind_nginx()
    {
        await using var proxy = await ProxyFixture.StartAsync(request =>
            request.Command.Split('?')[0] is "cat" or "block/put" ? Step.Streamed(["\n"], "a block is missing") : null);
        proxy.Peer.Cluster.StatusAllAnswer = async (stream, _) =>
        {
            await stream.WriteAsync(new GlobalPinInfoBatch { Items = { new GlobalPinInfo { Cid = FakeConnector.Resolve("a") } } });
            throw new RpcException(new Status(StatusCode.Internal, "the list broke"));
        };
        await using var rest = await NginxProcess.StartAsync(proxy.Peer.Endpoint.Port);
        await using var ipfs = await NginxProcess.StartAsync(proxy.Endpoint.Port);
        using var http = new HttpClient();

        await Task.WhenAll(CheckAsync(rest.BarePort, ipfs.BarePort), CheckAsync(rest.DocumentedPort, ipfs.DocumentedPort));
        http.DefaultRequestHeaders.UserAgent.ParseAdd("python-requests/2");
        await CheckAsync(rest.Http11Port, ipfs.Http11Port);
        var client = new ClusterClient([new RestEndpoint("http", "localhost", ConnectAsync)], new ClusterClientOptions());
        await Assert.ThrowsAsync<ClusterApiException>(async () => await client.StreamAsync("GET", "/pins", _ => 0, default).ToListAsync());

        async Task CheckAsync(int restPort, int ipfsPort)
        {
            await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync($"http://127.0.0.1:{restPort}/pins"));
            await Assert.ThrowsAsync<HttpRequestException>(() => http.GetStringAsync($"http://127.0.0.1:{ipfsPort}/api/v0/cat"));
            using var put = await http.PostAsync($"http://127.0.0.1:{ipfsPort}/api/v0/block/put?pin=True", null);
            Assert.Equal(500, (int)put.StatusCode);
            Assert.Equal("a block is missing", (string?)JsonNode.Parse(await put.Content.ReadAsStringAsync())!["Message"]);
        }

        Task<Stream> ConnectAsync(CancellationToken cancellationToken) =>
            Task.FromResult<Stream>(new System.Net.Sockets.TcpClient("127.0.0.1", rest.Http11Port).GetStream());
    }

    private static void Fuzz(ReadOnlySpan<byte> data) => Assert.Equal(
        Encoding.Latin1.GetString(data).Replace(Length, "", StringComparison.Ordinal),
        ReadAsync(data.ToArray(), data.Length).GetAwaiter().GetResult().Replace(Length, "", StringComparison.Ordinal));

    /// <summary>Reads data that arrives in random pieces. Like Kestrel, it consumes nothing of a single byte.</summary>
    private static async Task<string> ReadAsync(byte[] data, int seed)
    {
        var random = new Random(seed);
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        var reader = new MissingLengthReader(pipe.Reader, 1000);
        var text = new StringBuilder();
        ReadResult read = default;
        for (int sent = 0, count; !read.IsCompleted; sent += count)
        {
            count = Math.Min(random.Next(1, 40), data.Length - sent);
            if (count > 0)
                await pipe.Writer.WriteAsync(data.AsMemory(sent, count));
            else
                await pipe.Writer.CompleteAsync();
            read = await reader.ReadAsync();
            ReadOnlySequence<byte> taken = read.Buffer.Length > 1 || read.IsCompleted ? read.Buffer : read.Buffer.Slice(0, 0);
            text.Append(Encoding.Latin1.GetString(taken));
            reader.AdvanceTo(taken.End, read.Buffer.End);
        }

        return text.ToString();
    }
}
