using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Cluster.Hosting.Telemetry;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging;

namespace Cluster.Hosting.Tests;

// Listeners of spans belong to the process, so the tests that have one run in turn.
[Collection(nameof(Tracing))]
public sealed class TraceExporterTests
{
    private static TimeSpan Timeout => TimeSpan.FromMinutes(2);

    [Theory]
    [InlineData(false, "status 503")]
    [InlineData(true, "gRPC status 14")]
    public async Task No_span_is_lost_when_the_receiver_rejects_the_first_requests(bool useGrpc, string reason)
    {
        const int SpanCount = 2000;
        var accepted = Channel.CreateUnbounded<(int Spans, string? Key)>();
        var requests = 0;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = useGrpc ? HttpProtocols.Http2 : HttpProtocols.Http1));
        await using var receiver = builder.Build();
        receiver.Run(async http =>
        {
            using var body = new MemoryStream();
            await http.Request.Body.CopyToAsync(body);
            var accepts = Interlocked.Increment(ref requests) > 2;
            if (accepts)
                accepted.Writer.TryWrite((body.ToArray().AsSpan().Count("counted span"u8), http.Request.Headers["x-key"]));
            http.Response.StatusCode = accepts || useGrpc ? 200 : 503;
            if (!useGrpc)
                return;
            http.Response.ContentType = "application/grpc";
            await http.Response.Body.WriteAsync(new byte[5]);
            http.Response.AppendTrailer("grpc-status", accepts ? "0" : "14");
        });
        await receiver.StartAsync();
        var logger = new CapturingLogger();
        var options = new TraceExporterOptions
        {
            Endpoint = new Uri(receiver.Urls.Single()),
            UseGrpc = useGrpc,
            Timeout = Timeout,
            Headers = [new("x-key", "a,b")],
        };
        using var exporter = new TraceExporter(options, logger, LogLevel.Warning);

        for (var i = 0; i < SpanCount; i++)
            Tracing.StartRequest("counted span", null)!.Dispose();
        var total = 0;
        while (total < SpanCount)
        {
            var (spans, key) = await accepted.Reader.ReadAsync().AsTask().WaitAsync(Timeout);
            Assert.Equal("a,b", key);
            total += spans;
        }

        Assert.Equal(SpanCount, total);
        Assert.EndsWith(reason, await logger.ReadAsync(), StringComparison.Ordinal);
        Assert.EndsWith("accepts spans again", await logger.ReadAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_receiver_that_is_down_or_does_not_respond_is_logged(bool listens)
    {
        using var receiver = BindPort();
        if (listens)
            receiver.Listen();
        var logger = new CapturingLogger();
        using var exporter = new TraceExporter(CreateOptions(receiver), logger, LogLevel.Warning);
        var line = logger.ReadAsync();

        // On a busy machine the short timeout of a batch can pass before its request is sent, so the spans keep coming.
        await Eventually.HoldsAsync(() =>
        {
            Tracing.StartRequest("test", null)!.Dispose();
            return line.IsCompleted;
        });
        Assert.Contains("does not accept spans", await line, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0, null, false)]
    [InlineData(1, null, true)]
    [InlineData(2, null, true)]
    [InlineData(0, "01", true)]
    [InlineData(1, "00", false)]
    public void The_probability_decides_unless_the_client_has(double probability, string? flags, bool traced)
    {
        using var receiver = BindPort();
        var options = CreateOptions(receiver) with { Probability = probability };
        using var exporter = new TraceExporter(options, new CapturingLogger(), LogLevel.Warning);
        using var span = Tracing.StartRequest("test", flags is null ? null : $"00-{new string('1', 32)}-{new string('2', 16)}-{flags}");
        Assert.Equal(traced, Tracing.CurrentContext.Length > 0);
    }

    private static Socket BindPort()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    private static TraceExporterOptions CreateOptions(Socket receiver) =>
        new() { Endpoint = new Uri($"http://{receiver.LocalEndPoint}"), Timeout = TimeSpan.FromMilliseconds(200) };

    private sealed class CapturingLogger : ILogger
    {
        private readonly Channel<string> _lines = Channel.CreateUnbounded<string>();

        public Task<string> ReadAsync() => _lines.Reader.ReadAsync().AsTask().WaitAsync(Timeout);

        public IDisposable? BeginScope<T>(T state)
            where T : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<T>(LogLevel logLevel, EventId eventId, T state, Exception? exception, Func<T, Exception?, string> formatter) =>
            _lines.Writer.TryWrite(formatter(state, exception));
    }
}
