using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Cluster.Gateway.Access;
using Cluster.Gateway.Http;
using Cluster.Gateway.Tests.Http;
using Cluster.Testing;

namespace Cluster.Gateway.Tests.Transport;

public sealed class ListenerTests
{
    [Fact]
    public async Task With_a_certificate_only_TLS_from_1_2_on_is_spoken_and_only_HTTP_1_1()
    {
        using var files = new TestCertificate();
        await using TestApiServer face = await TestApiServer.StartAsync(o => o with { Tls = files.Paths });
        using var socket = new TcpClient();
        await socket.ConnectAsync(face.Endpoint);
        await using var tls = new SslStream(socket.GetStream(), false, (_, certificate, _, _) => certificate is not null);
        await tls.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
        });
        Assert.NotEqual(SslApplicationProtocol.Http2, tls.NegotiatedApplicationProtocol);
        Assert.True(tls.SslProtocol is SslProtocols.Tls12 or SslProtocols.Tls13);
        await tls.WriteAsync("GET /version HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"u8.ToArray());
        using var reader = new StreamReader(tls);
        Assert.Contains("{\"version\":\"1.1.6\"}", await reader.ReadToEndAsync());
    }

    [Fact]
    public async Task A_port_in_use_has_v1_1_6s_error()
    {
        await using TestApiServer face = await TestApiServer.StartAsync();
        var error = await Assert.ThrowsAsync<IOException>(() => TestApiServer.StartAsync(o => o with { Endpoints = [face.Endpoint] }));
        Assert.Equal($"listen tcp4 {face.Endpoint}: bind: address already in use", error.Message);
    }

    [Fact]
    public async Task Idle_connections_are_cut()
    {
        // Long enough for a request immediately after the connection.
        await using TestApiServer face = await TestApiServer.StartAsync(o => o with { IdleTimeout = TimeSpan.FromSeconds(3) });
        using var idle = new RawHttp(face.Endpoint);
        idle.Exchange("GET /version HTTP/1.1\r\nHost: x\r\n\r\n");
        Assert.True(idle.IsClosed());
    }

    [Fact]
    public async Task Slow_heads_are_cut()
    {
        await using TestApiServer face = await TestApiServer.StartAsync(o => o with { ReadHeaderTimeout = TimeSpan.FromSeconds(1) });
        using var slow = new RawHttp(face.Endpoint);
        slow.Send("GET /version HT");
        Assert.Equal(408, slow.Read().Status);
    }

    [Fact]
    public async Task A_write_timeout_cuts_answers_that_take_longer()
    {
        var time = new FakeTimeProvider();
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var forever = new Route("GET", "/forever", Permission.Admin, async x =>
        {
            begun.SetResult();
            await Task.Delay(Timeout.Infinite, x.Aborted);
        });
        await using TestApiServer face = await TestApiServer.StartAsync(time, o => o with { WriteTimeout = TimeSpan.FromSeconds(2) }, null, forever);
        using var client = new RawHttp(face.Endpoint);
        client.Send("GET /forever HTTP/1.1\r\nHost: x\r\n\r\n");
        await begun.Task.WaitAsync(TimeSpan.FromSeconds(60));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(200, face.Get("/version").Status);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(client.IsClosed());
        Assert.Equal(200, face.Get("/version").Status);
    }

    [Fact]
    public async Task A_read_timeout_limits_the_request_and_not_the_answer()
    {
        var time = new FakeTimeProvider();
        var begun = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var ending = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var slow = new Route("GET", "/slow", Permission.Admin, async x =>
        {
            begun.SetResult();
            await ending.Task;
            await TestApiServer.Json(x, "{}");
        });
        var reading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var upload = new Route("POST", "/upload", Permission.Admin, async x =>
        {
            ValueTask<System.IO.Pipelines.ReadResult> read = x.Body.ReadAsync(x.Aborted);
            reading.SetResult();
            await read;
        });
        await using TestApiServer face = await TestApiServer.StartAsync(time, o => o with { ReadTimeout = TimeSpan.FromSeconds(2) }, null, slow, upload);
        using var client = new RawHttp(face.Endpoint);
        client.Send("GET /slow HTTP/1.1\r\nHost: x\r\n\r\n");
        await begun.Task.WaitAsync(TimeSpan.FromSeconds(60));
        using var uploader = new RawHttp(face.Endpoint);
        uploader.Send("POST /upload HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\n");
        await reading.Task.WaitAsync(TimeSpan.FromSeconds(60));

        time.Advance(TimeSpan.FromSeconds(3));
        ending.SetResult();
        Assert.Equal(200, client.Read().Status);
        RawAnswer late = uploader.Read();
        Assert.Equal((500, "close"), (late.Status, late["Connection"]));
        Assert.Contains("read_timeout", late.Body, StringComparison.Ordinal);
    }
}
