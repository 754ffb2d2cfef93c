using System.Text;
using Cluster.Gateway.Access;
using Cluster.Gateway.Http;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.Transport;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Transport;

/// <summary>HTTP over streams of libp2p, from a client of the same library.</summary>
public sealed class Libp2pListenerTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_stream_carries_several_requests()
    {
        await using TestApiServer server = await StartAsync();
        await using var client = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519() });
        await using PeerStream stream = await OpenAsync(client, server);
        await SendAsync(stream, "GET /version HTTP/1.1\r\nHost: x\r\n\r\n");
        Assert.EndsWith("{\"version\":\"1.1.6\"}\n", await ReadUntilAsync(stream, "}\n"));
        await SendAsync(stream, "GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        Assert.EndsWith("{\"version\":\"1.1.6\"}\n", await ReadToEndAsync(stream));
    }

    [Fact]
    public async Task A_streamed_response_ends_with_its_trailers()
    {
        var route = new Route("GET", "/stream", Permission.Admin, async x =>
        {
            x.ResponseHeaders["Trailer"] = "X-Stream-Error";
            using ChunkedResponseBody body = x.PrepareStream();
            body.Buffer.Append("{\"a\":1}\n"u8);
            x.StartStream();
            await body.FlushAsync(x.Aborted);
            await body.EndAsync([new("X-Stream-Error", "")], x.Aborted);
        });
        await using TestApiServer server = await StartAsync(more: route);
        await using var client = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519() });
        await using PeerStream stream = await OpenAsync(client, server);
        await SendAsync(stream, "GET /stream HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        Assert.EndsWith("\r\n\r\n000008\r\n{\"a\":1}\n\r\n0\r\nX-Stream-Error: \r\n\r\n", await ReadToEndAsync(stream));
    }

    [Fact]
    public async Task Credentials_are_needed_over_libp2p_too()
    {
        await using TestApiServer server = await StartAsync(o => o with { Credentials = new Dictionary<string, string> { ["user"] = "pass" } });
        await using var client = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519() });
        await using PeerStream stream = await OpenAsync(client, server);
        await SendAsync(stream, "GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        Assert.StartsWith("HTTP/1.1 401 ", await ReadToEndAsync(stream));
    }

    [Fact]
    public async Task A_client_that_does_not_read_holds_the_handler_back()
    {
        const int Total = 8 * 1024 * 1024;
        long written = 0;
        var stalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var route = new Route("GET", "/large", Permission.Admin, async x =>
        {
            x.ResponseHeaders.ContentLength = Total;
            byte[] block = new byte[64 * 1024];
            for (int i = 0; i < Total / block.Length; i++)
            {
                ValueTask<System.IO.Pipelines.FlushResult> flush = x.Output.WriteAsync(block, x.Aborted);
                if (!flush.IsCompleted) stalled.TrySetResult();
                await flush;
                Interlocked.Add(ref written, block.Length);
            }
        });
        await using TestApiServer server = await StartAsync(more: route);
        await using var client = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519() });
        await using PeerStream stream = await OpenAsync(client, server);
        await SendAsync(stream, "GET /large HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        await stalled.Task.WaitAsync(Timeout);
        Assert.True(Interlocked.Read(ref written) < Total);
        string response = await ReadToEndAsync(stream);
        Assert.Equal(Total, response.Length - response.IndexOf("\r\n\r\n", StringComparison.Ordinal) - 4);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_that_leaves_cancels_its_request(bool reset)
    {
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var cancelled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var route = new Route("GET", "/forever", Permission.Admin, async x =>
        {
            await using CancellationTokenRegistration registration = x.Aborted.Register(cancelled.SetResult);
            begun.SetResult();
            await cancelled.Task;
        });
        await using TestApiServer server = await StartAsync(more: route);
        await using var client = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519() });
        await using PeerStream stream = await OpenAsync(client, server);
        await SendAsync(stream, "GET /forever HTTP/1.1\r\nHost: x\r\n\r\n");
        await begun.Task.WaitAsync(Timeout);
        if (reset) stream.Reset();
        else await stream.DisposeAsync();
        await cancelled.Task.WaitAsync(Timeout);
        Assert.True(cancelled.Task.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task An_answer_that_breaks_off_resets_the_stream()
    {
        var route = new Route("GET", "/breaks", Permission.Admin, async x =>
        {
            x.ResponseHeaders.ContentLength = 100;
            await x.Output.WriteAsync("only the beginning"u8.ToArray(), x.Aborted);
            x.Abort();
        });
        await using TestApiServer server = await StartAsync(more: route);
        await using var client = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519() });
        await using PeerStream stream = await OpenAsync(client, server);
        await SendAsync(stream, "GET /breaks HTTP/1.1\r\nHost: x\r\n\r\n");
        await Assert.ThrowsAsync<StreamResetException>(() => ReadToEndAsync(stream));
    }

    [Fact]
    public async Task The_request_log_names_the_client_by_its_peer_id()
    {
        string path = Path.GetTempFileName();
        await using var client = new Libp2pHost(new HostOptions { Key = PrivateKey.GenerateEd25519() });
        await using (TestApiServer server = await StartAsync(log: new AccessLog(path, NullLogger.Instance, TimeProvider.System)))
        {
            await using PeerStream stream = await OpenAsync(client, server);
            await SendAsync(stream, "GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
            await ReadToEndAsync(stream);
        }

        Assert.StartsWith($"{client.Id} - - [", await File.ReadAllTextAsync(path));
        File.Delete(path);
    }

    private static Task<TestApiServer> StartAsync(Func<ApiServerOptions, ApiServerOptions>? change = null, AccessLog? log = null, params Route[] more) => TestApiServer.StartAsync(
        o =>
        {
            o = o with { Libp2p = new Libp2pListenerOptions(PrivateKey.GenerateEd25519(), [Multiaddr.Parse("/ip4/127.0.0.1/tcp/0")]) };
            return change is null ? o : change(o);
        },
        log,
        more);

    private static async Task<PeerStream> OpenAsync(Libp2pHost client, TestApiServer server)
    {
        using var limit = new CancellationTokenSource(Timeout);
        PeerConnection connection = await client.DialAsync(server.Face.Libp2pAddresses[0], limit.Token);
        return await connection.NewStreamAsync("/libp2p-http", limit.Token);
    }

    private static async Task SendAsync(PeerStream stream, string request) => await stream.Output.WriteAsync(Encoding.ASCII.GetBytes(request));

    private static Task<string> ReadToEndAsync(PeerStream stream) => ReadUntilAsync(stream, null);

    private static async Task<string> ReadUntilAsync(PeerStream stream, string? end)
    {
        using var limit = new CancellationTokenSource(Timeout);
        var text = new StringBuilder();
        while (end is null || !text.ToString().EndsWith(end, StringComparison.Ordinal))
        {
            System.IO.Pipelines.ReadResult read = await stream.Input.ReadAsync(limit.Token);
            text.Append(Encoding.Latin1.GetString(read.Buffer));
            stream.Input.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted) break;
        }

        return text.ToString();
    }
}
