using System.Text;
using Cluster.Contracts.V1;
using Cluster.Hosting.Telemetry;
using Grpc.Core;

namespace Cluster.Hosting.Tests;

[Collection(nameof(Tracing))]
public sealed class TracingTests
{
    [Theory]
    [InlineData("/ip4/0.0.0.0/udp/6831", false, "http://127.0.0.1:4318/v1/traces")]
    [InlineData("/dns4/jaeger/udp/6831", false, "http://jaeger:4318/v1/traces")]
    [InlineData("/dns4/jaeger/tcp/14318", false, "http://jaeger:14318/v1/traces")]
    [InlineData("/ip6/::1/udp/6831", true, "http://[::1]:4317/")]
    public void Spans_go_to_the_machine_of_the_jaeger_agent(string agent, bool useGrpc, string endpoint) =>
        Assert.Equal(endpoint, TraceExporterOptions.GetEndpoint(agent, useGrpc).ToString());

    [Fact]
    public void A_context_is_forgotten_after_its_lifetime()
    {
        var time = new FakeTimeProvider();
        var contexts = new TraceContexts<string>(TimeSpan.FromSeconds(10), time);
        contexts.Set("a", null);
        Assert.True(contexts.IsEmpty);
        contexts.Set("a", "1");
        Assert.Equal("1", contexts.Find("a"));
        contexts.Set("a", "2");
        time.Advance(TimeSpan.FromSeconds(11));
        Assert.Equal("", contexts.Find("a"));
        contexts.Set("b", "3");
        contexts.Set("b", "");
        Assert.True(contexts.IsEmpty);
    }

    [Fact]
    public async Task The_exporter_exists_only_while_a_service_with_tracing_runs()
    {
        await using var untraced = new TestPeer();
        await untraced.StartAsync(ServiceName.Gateway);
        Assert.False(Tracing.IsEnabled);

        var address = TestPeer.FreeEndPoint();
        await using var peer = new TestPeer(new()
        {
            ["CLUSTER_TRACING_ENABLETRACING"] = "true",
            ["CLUSTER_TRACING_SAMPLINGPROB"] = "1",
            ["CLUSTER_TRACING_JAEGERAGENTENDPOINT"] = $"/ip4/{address.Address}/tcp/{address.Port}",
        });
        var gateway = await peer.StartAsync(ServiceName.Gateway);
        Assert.True(Tracing.IsEnabled);
        await gateway.StopAsync();
        var log = Encoding.UTF8.GetString(peer.LogText.ToArray());
        Assert.Contains($"sending spans to http://{address}/v1/traces", log, StringComparison.Ordinal);
        Assert.False(Tracing.IsEnabled);
    }

    [Fact]
    public void The_standard_variables_take_precedence()
    {
        var configuration = Model.Configuration.DefaultConfiguration.Defaults(
            "crdt", "pebble", new byte[32], new Model.Configuration.ConfigurationContext { Folder = Path.GetTempPath() });
        var export = Read(("OTEL_EXPORTER_OTLP_ENDPOINT", "https://collector:443/otlp/"), ("OTEL_EXPORTER_OTLP_HEADERS", "x-key=a%20b, y=c"), ("OTEL_SERVICE_NAME", "s"));
        Assert.Equal("https://collector/otlp/v1/traces", export.Endpoint.ToString());
        Assert.Equal([new("x-key", "a b"), new("y", "c")], export.Headers);
        Assert.Contains(new KeyValuePair<string, string>("service.name", "s"), export.Resource);
        export = Read(("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://collector:4317"), ("OTEL_EXPORTER_OTLP_PROTOCOL", "grpc"), ("OTEL_EXPORTER_OTLP_TIMEOUT", "500"));
        Assert.True(export.UseGrpc);
        Assert.Equal("http://collector:4317/", export.Endpoint.ToString());
        Assert.Equal(TimeSpan.FromMilliseconds(500), export.Timeout);
        Assert.Throws<StartupException>(() => Read(("OTEL_EXPORTER_OTLP_PROTOCOL", "http/json")));
        Assert.Throws<StartupException>(() => Read(("OTEL_EXPORTER_OTLP_ENDPOINT", "collector:4317")));

        TraceExporterOptions Read(params (string Name, string Value)[] variables) => TraceExporterOptions.From(
            ServiceOptions.Read(ServiceName.Tracker, [], variables.ToDictionary(static v => v.Name, static v => v.Value)), configuration, null);
    }

    [Fact]
    public async Task Log_levels_are_changed_by_a_call()
    {
        await using var peer = new TestPeer();
        await peer.StartAsync(ServiceName.Monitor);
        var client = new ServiceInfo.ServiceInfoClient(peer.Channels.For(ServiceName.Monitor));
        await client.SetLogLevelsAsync(new SetLogLevelsRequest { Levels = "info,monitor:debug" });
        var error = await Assert.ThrowsAsync<RpcException>(async () => await client.SetLogLevelsAsync(new SetLogLevelsRequest { Levels = "loud" }));
        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
        Assert.Contains("\"loud\"", error.Status.Detail, StringComparison.Ordinal);
    }
}
