using System.Net;
using Cluster.Gateway.Access;
using Cluster.Gateway.Http;
using Cluster.Gateway.Rest;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Http;

/// <summary>A face with a handful of routes, on a port of its own.</summary>
internal sealed class TestApiServer : IAsyncDisposable
{
    public static readonly CorsOptions DefaultCors = new(["*"], ["GET"], [], ["Content-Type", "X-Stream-Output", "X-Chunked-Output", "X-Content-Length"], true, TimeSpan.Zero);

    private readonly ApiServer face;

    private TestApiServer(ApiServer face) => this.face = face;

    public IPEndPoint Endpoint { get; private set; } = null!;

    public ApiServer Face => face;

    public static async Task<TestApiServer> StartAsync(Func<ApiServerOptions, ApiServerOptions>? change = null, AccessLog? log = null, params Route[] more) =>
        await StartAsync(TimeProvider.System, change, log, more);

    public static async Task<TestApiServer> StartAsync(TimeProvider time, Func<ApiServerOptions, ApiServerOptions>? change, AccessLog? log, params Route[] more)
    {
        var options = new ApiServerOptions { Name = "restapi", Endpoints = [new IPEndPoint(IPAddress.Loopback, 0)], Cors = DefaultCors, Errors = new RestErrors(), Budgets = new(new(long.MaxValue)) };
        if (change is not null) options = change(options);
        Route[] routes =
        [
            new("GET", "/version", Permission.Admin, x => Json(x, "{\"version\":\"1.1.6\"}")),
            new("GET", "/health", Permission.Public, x =>
            {
                x.SendEmpty(204, json: true);
                return ValueTask.CompletedTask;
            }),
            new("POST", "/echo", Permission.Admin, async x =>
            {
                using var text = new MemoryStream();
                await x.Body.CopyToAsync(text);
                PooledBufferWriter buffer = new();
                buffer.Append(text.ToArray());
                await x.AnswerJsonAsync(200, buffer);
            }),
            new("GET", "/boom", Permission.Admin, _ => throw new InvalidOperationException("it broke")),
            .. more,
        ];
        var face = new ApiServer(options, new Router(routes), log ?? new AccessLog(NullLogger.Instance, time), NullLoggerFactory.Instance, time);
        await face.StartAsync(CancellationToken.None);
        var started = new TestApiServer(face);
        string address = face.Addresses.First();
        if (Uri.TryCreate(address, UriKind.Absolute, out Uri? uri) && uri.Port > 0) started.Endpoint = new IPEndPoint(IPAddress.Loopback, uri.Port);
        return started;
    }

    public static ValueTask Json(RequestContext x, string json)
    {
        PooledBufferWriter buffer = new();
        buffer.Append(System.Text.Encoding.UTF8.GetBytes(json));
        return x.AnswerJsonAsync(200, buffer);
    }

    public RawAnswer Get(string path, params string[] headers) => Request("GET", path, headers);

    public RawAnswer Request(string method, string path, params string[] headers) =>
        RawHttp.Once(Endpoint, $"{method} {path} HTTP/1.1\r\nHost: x\r\n{string.Concat(headers.Select(h => h + "\r\n"))}\r\n");

    public async ValueTask DisposeAsync()
    {
        using var soon = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));
        await face.StopAsync(soon.Token);
        await face.DisposeAsync();
    }
}
