using System.Globalization;
using Cluster.Model.Configuration;

namespace Cluster.Hosting.Telemetry;

/// <summary>
/// Where spans go and what they say of this process: OpenTelemetry's standard variables, else the section <c>observations.tracing</c>, whose keys are Jaeger's.
/// </summary>
internal sealed record TraceExporterOptions
{
    private const string Prefix = "OTEL_EXPORTER_OTLP_";
    private const string TracesPrefix = "OTEL_EXPORTER_OTLP_TRACES_";
    private const int HttpPort = 4318;
    private const int GrpcPort = 4317;

    /// <summary>The receiver; for HTTP with the path.</summary>
    public required Uri Endpoint { get; init; }

    /// <summary>Whether to speak gRPC instead of HTTP.</summary>
    public bool UseGrpc { get; init; }

    /// <summary>Headers of every request, for authentication.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Headers { get; init; } = [];

    /// <summary>Timeout of a request, and the time within which it is retried.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Share of the traces that are exported, 0 to 1.</summary>
    public double Probability { get; init; } = 1;

    /// <summary>Attributes of all spans of this process.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> Resource { get; init; } = [];

    /// <summary>Reads variables and configuration.</summary>
    /// <param name="options">Options and variables of the process.</param>
    /// <param name="configuration">The configuration.</param>
    /// <param name="peerId">The peer's ID; null if it is not known here.</param>
    /// <exception cref="StartupException">A variable has a wrong value.</exception>
    public static TraceExporterOptions From(ServiceOptions options, ClusterConfiguration configuration, string? peerId)
    {
        var section = configuration.Tracing;
        var useGrpc = Get(options, "PROTOCOL") switch
        {
            null or "http/protobuf" => false,
            "grpc" => true,
            var other => throw Invalid("PROTOCOL", other, "http/protobuf or grpc"),
        };
        var resource = new List<KeyValuePair<string, string>>
        {
            new("service.name", Variable(options, "OTEL_SERVICE_NAME") ?? $"{section.ServiceName}-{configuration.Cluster.PeerName}"),
            new("cluster.service", options.Service.Name),
        };
        if (peerId is not null)
            resource.Add(new("cluster_id", peerId));
        resource.AddRange(Pairs(Variable(options, "OTEL_RESOURCE_ATTRIBUTES")).Where(pair => resource.All(known => known.Key != pair.Key)));
        return new TraceExporterOptions
        {
            Endpoint = GetEndpoint(options, section.JaegerAgentEndpoint.ToString(), useGrpc),
            UseGrpc = useGrpc,
            Headers = [.. Pairs(Get(options, "HEADERS"))],
            Timeout = Get(options, "TIMEOUT") is not { } timeout ? TimeSpan.FromSeconds(10)
                : int.TryParse(timeout, CultureInfo.InvariantCulture, out var milliseconds) && milliseconds > 0 ? TimeSpan.FromMilliseconds(milliseconds)
                : throw Invalid("TIMEOUT", timeout, "a number of milliseconds"),
            Probability = section.SamplingProbability,
            Resource = resource,
        };
    }

    /// <summary>
    /// Returns the receiver on the machine of v1.1.6's Jaeger agent: Jaeger and others take OTLP there, on a port of its own. A TCP port is used as it is.
    /// </summary>
    internal static Uri GetEndpoint(string agent, bool useGrpc)
    {
        var parts = agent.Split('/');
        var host = parts is ["", _, { Length: > 0 } named, ..] && named is not ("0.0.0.0" or "::") ? named : "127.0.0.1";
        var port = parts is [_, _, _, "tcp", var own, ..] ? int.Parse(own, CultureInfo.InvariantCulture) : useGrpc ? GrpcPort : HttpPort;
        return new UriBuilder("http", host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host, port, useGrpc ? "/" : "/v1/traces").Uri;
    }

    private static Uri GetEndpoint(ServiceOptions options, string agent, bool useGrpc)
    {
        // The variable for traces has the whole URL; the common one is a base.
        if (Variable(options, TracesPrefix + "ENDPOINT") is { } whole)
            return Parse(whole);
        if (Variable(options, Prefix + "ENDPOINT") is { } common)
            return useGrpc ? Parse(common) : Parse(common.TrimEnd('/') + "/v1/traces");
        return GetEndpoint(agent, useGrpc);

        static Uri Parse(string text) => Uri.TryCreate(text, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
            ? uri
            : throw Invalid("ENDPOINT", text, "an http or https URL");
    }

    private static string? Get(ServiceOptions options, string name) => Variable(options, TracesPrefix + name) ?? Variable(options, Prefix + name);

    private static string? Variable(ServiceOptions options, string name) => options.Variable(name) is { Length: > 0 } value ? value : null;

    /// <summary>Parses <c>key=value,key=value</c> with percent-encoded values.</summary>
    private static IEnumerable<KeyValuePair<string, string>> Pairs(string? text) => (text ?? "").Split(',')
        .Select(static pair => pair.Split('=', 2))
        .Where(static pair => pair.Length == 2 && pair[0].Trim().Length > 0)
        .Select(static pair => KeyValuePair.Create(pair[0].Trim(), Uri.UnescapeDataString(pair[1].Trim())));

    private static StartupException Invalid(string name, string value, string expected) =>
        new("setting up tracing", $"{Prefix}{name} is \"{value}\", expected {expected}");
}
