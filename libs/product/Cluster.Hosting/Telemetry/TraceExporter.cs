using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace Cluster.Hosting.Telemetry;

/// <summary>
/// Runs OpenTelemetry's sampler and OTLP exporter for the spans of this process. At most <see cref="MaxPendingSpans"/> wait; a request that
/// fails is retried until its timeout. No other class uses OpenTelemetry, so a process without tracing initializes none of it.
/// </summary>
internal sealed class TraceExporter : IHostedService, IDisposable
{
    private const int MaxPendingSpans = 4096;

    /// <summary>Delay of a batch that is not full.</summary>
    private const int BatchDelayMilliseconds = 1000;

    /// <summary>Spans that are not sent within this time after a stop are lost.</summary>
    private const int StopTimeoutMilliseconds = 3000;

    private readonly HttpClient _http;
    private readonly TracerProvider _provider;

    /// <param name="options">Where the spans go.</param>
    /// <param name="logger">Logs when the receiver does not take spans, once.</param>
    /// <param name="failureLevel">Level of that message.</param>
    public TraceExporter(TraceExporterOptions options, ILogger logger, LogLevel failureLevel)
    {
        var handler = new SocketsHttpHandler { ActivityHeadersPropagator = null, UseProxy = false, ConnectTimeout = TimeSpan.FromSeconds(5) };
        _http = new HttpClient(new TraceReceiverWatcher(handler, options.Endpoint, logger, failureLevel)) { Timeout = options.Timeout };
        foreach (var (name, value) in options.Headers)
            _http.DefaultRequestHeaders.TryAddWithoutValidation(name, value);

        // Retries have no property. These settings also replace the variables of the process, which the options have read and checked.
        IConfiguration settings = new ConfigurationBuilder().AddInMemoryCollection([new("OTEL_DOTNET_EXPERIMENTAL_OTLP_RETRY", "in_memory")]).Build();
        var attributes = options.Resource.Select(static pair => new KeyValuePair<string, object>(pair.Key, pair.Value));
        _provider = Sdk.CreateTracerProviderBuilder()
            .ConfigureServices(services => services.AddSingleton(settings))
            .AddSource(Tracing.SourceName, "KuboRpc")
            .SetResourceBuilder(ResourceBuilder.CreateEmpty().AddAttributes(attributes))
            .SetSampler(new ParentBasedSampler(new TraceIdRatioBasedSampler(options.Probability > 0 ? Math.Min(options.Probability, 1) : 0)))
            .AddOtlpExporter(exporter =>
            {
                exporter.Endpoint = options.Endpoint;
                exporter.Protocol = options.UseGrpc ? OtlpExportProtocol.Grpc : OtlpExportProtocol.HttpProtobuf;
                exporter.TimeoutMilliseconds = (int)options.Timeout.TotalMilliseconds;
                exporter.HttpClientFactory = () => _http;
                exporter.BatchExportProcessorOptions.MaxQueueSize = MaxPendingSpans;
                exporter.BatchExportProcessorOptions.ScheduledDelayMilliseconds = BatchDelayMilliseconds;
            })
            .Build();
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Sends the remaining spans.</summary>
    public Task StopAsync(CancellationToken cancellationToken) =>
        Task.Run(() => _provider.Shutdown(StopTimeoutMilliseconds), CancellationToken.None);

    public void Dispose()
    {
        // Without a stop before, disposal would wait for the receiver.
        _provider.Shutdown(0);
        _provider.Dispose();
        _http.Dispose();
    }
}

internal static partial class TracingLog
{
    [LoggerMessage(EventId = 9111, Level = LogLevel.Information, Message = "tracing enabled: sending spans to {Endpoint}, sampling probability {Probability}")]
    public static partial void Exporting(ILogger logger, Uri endpoint, double probability);

    [LoggerMessage(EventId = 9112, Message = "{Endpoint} does not accept spans, dropping those that retries do not deliver: {Reason}")]
    public static partial void Failed(ILogger logger, LogLevel level, Uri endpoint, string reason);

    [LoggerMessage(EventId = 9113, Message = "{Endpoint} accepts spans again")]
    public static partial void Recovered(ILogger logger, LogLevel level, Uri endpoint);
}
