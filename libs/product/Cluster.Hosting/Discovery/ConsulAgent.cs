using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;

namespace Cluster.Hosting.Discovery;

/// <summary>
/// Client of a Consul agent, for the services of one peer. <c>CLUSTER_CONSUL_ADDR</c> names the agent; the token and the certificates come from Consul's own
/// variables (<c>CONSUL_HTTP_TOKEN</c>, <c>CONSUL_CACERT</c>, <c>CONSUL_CLIENT_CERT</c>, <c>CONSUL_CLIENT_KEY</c>).
/// </summary>
public sealed class ConsulAgent : IDisposable
{
    /// <summary>The variable with the agent's address.</summary>
    public const string AddressVariable = "CLUSTER_CONSUL_ADDR";

    private const string Prefix = "ipfs-cluster-";

    private readonly HttpClient http;
    private readonly string peer;

    private ConsulAgent(HttpClient http, string peer)
    {
        this.http = http;
        this.peer = peer;
    }

    /// <summary>Returns the configured agent; null if there is none.</summary>
    /// <param name="environment">Reads a variable; null when it is not set.</param>
    /// <param name="peerName">Name of the peer, by which its services are told from those of others.</param>
    /// <exception cref="StartupException">The address or a certificate is not valid.</exception>
    public static ConsulAgent? FromEnvironment(Func<string, string?> environment, string peerName)
    {
        ArgumentNullException.ThrowIfNull(environment);
        if (environment(AddressVariable) is not { Length: > 0 } text)
            return null;
        if (!Uri.TryCreate(text.Contains("://", StringComparison.Ordinal) ? text : "http://" + text, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
            throw new StartupException($"reading {AddressVariable}", $"\"{text}\" is not the address of a Consul agent, such as http://127.0.0.1:8500");
        var tls = ServiceTls.FromFiles(environment("CONSUL_CLIENT_CERT"), environment("CONSUL_CLIENT_KEY"), environment("CONSUL_CACERT"));
        var handler = new SocketsHttpHandler { UseProxy = false, ActivityHeadersPropagator = null };
        if (tls is not null)
            handler.SslOptions = tls.ClientOptions();

        // A blocking query takes up to a sixteenth longer than it was asked to; each call has a token of its own.
        var http = new HttpClient(handler) { BaseAddress = new Uri(address, "/v1/"), Timeout = TimeSpan.FromSeconds(30) };
        if (environment("CONSUL_HTTP_TOKEN") is { Length: > 0 } token)
            http.DefaultRequestHeaders.Add("X-Consul-Token", token);
        return new ConsulAgent(http, peerName);
    }

    /// <summary>Registers a service with a check that fails unless <see cref="PassAsync"/> is called within <paramref name="timeToLive"/>.</summary>
    /// <param name="started">Start of the process: the latest one replaces the others, also those that another agent has registered.</param>
    /// <exception cref="HttpRequestException">The agent does not answer or refuses.</exception>
    public async Task RegisterAsync(ServiceName service, string host, int port, DateTimeOffset started, TimeSpan timeToLive, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(service);
        using var body = new MemoryStream();
        using (var json = new Utf8JsonWriter(body))
        {
            json.WriteStartObject();
            json.WriteString("ID", Id(service));
            json.WriteString("Name", Prefix + service.Name);
            json.WriteString("Address", host);
            json.WriteNumber("Port", port);
            json.WriteStartObject("Meta");
            json.WriteString("peer", peer);
            json.WriteString("started", started.ToUnixTimeMilliseconds().ToString(CultureInfo.InvariantCulture));
            json.WriteEndObject();
            json.WriteStartObject("Check");
            json.WriteString("CheckID", CheckId(service));
            json.WriteString("TTL", string.Create(CultureInfo.InvariantCulture, $"{timeToLive.TotalSeconds}s"));
            json.WriteString("Status", "passing");
            json.WriteString("DeregisterCriticalServiceAfter", "1m");
            json.WriteEndObject();
            json.WriteEndObject();
        }

        using var content = new ByteArrayContent(body.ToArray());
        content.Headers.ContentType = new MediaTypeHeaderValue("application/json");
        using var response = await http.PutAsync(new Uri("agent/service/register?replace-existing-checks=true", UriKind.Relative), content, cancellationToken);
        await ThrowIfRefusedAsync(response, cancellationToken);
    }

    /// <summary>Renews the check of a service.</summary>
    /// <returns>False if the agent does not know the service, as after a restart without its data.</returns>
    /// <exception cref="HttpRequestException">The agent does not answer.</exception>
    public async Task<bool> PassAsync(ServiceName service, CancellationToken cancellationToken)
    {
        using var response = await http.PutAsync(new Uri("agent/check/pass/" + Uri.EscapeDataString(CheckId(service)), UriKind.Relative), null, cancellationToken);
        return response.IsSuccessStatusCode;
    }

    /// <summary>Removes a service.</summary>
    /// <exception cref="HttpRequestException">The agent does not answer.</exception>
    public async Task DeregisterAsync(ServiceName service, CancellationToken cancellationToken)
    {
        using var response = await http.PutAsync(new Uri("agent/service/deregister/" + Uri.EscapeDataString(Id(service)), UriKind.Relative), null, cancellationToken);
        await ThrowIfRefusedAsync(response, cancellationToken);
    }

    /// <summary>
    /// Returns where a healthy service of this peer listens: of several the one that started last, because the check of a killed one passes for a while.
    /// Waits for its registration until canceled.
    /// </summary>
    /// <exception cref="HttpRequestException">The agent does not answer or refuses.</exception>
    public async Task<DnsEndPoint> FindAsync(string service, CancellationToken cancellationToken)
    {
        long index = 0;
        while (true)
        {
            // With "stale" any server responds, also while Consul has no leader.
            var query = string.Create(CultureInfo.InvariantCulture, $"health/service/{Prefix}{service}?stale&passing=true{(index > 0 ? $"&index={index}&wait=10s" : "")}");
            using var response = await http.GetAsync(new Uri(query, UriKind.Relative), cancellationToken);
            await ThrowIfRefusedAsync(response, cancellationToken);
            await using var body = await response.Content.ReadAsStreamAsync(cancellationToken);
            using var instances = await JsonDocument.ParseAsync(body, cancellationToken: cancellationToken);
            var latest = instances.RootElement.EnumerateArray().Where(instance => Meta(instance, "peer") == peer).Cast<JsonElement?>()
                .MaxBy(static instance => long.TryParse(Meta(instance!.Value, "started"), CultureInfo.InvariantCulture, out var started) ? started : 0);
            if (latest is { } instance)
            {
                var found = instance.GetProperty("Service");
                var host = found.GetProperty("Address").GetString() is { Length: > 0 } own ? own : instance.GetProperty("Node").GetProperty("Address").GetString()!;
                return new DnsEndPoint(host, found.GetProperty("Port").GetInt32());
            }

            // Consul's rules for blocking queries: start over when the index goes back, and never ask with less than 1, which would not block.
            var next = response.Headers.TryGetValues("X-Consul-Index", out var values) && long.TryParse(values.First(), CultureInfo.InvariantCulture, out var value) ? value : 1;
            index = next < index ? 0 : Math.Max(next, 1);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => http.Dispose();

    /// <summary>Consul says in the body why it refuses.</summary>
    private static async Task ThrowIfRefusedAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.IsSuccessStatusCode)
            return;
        var reason = (await response.Content.ReadAsStringAsync(cancellationToken)).Trim();
        throw new HttpRequestException($"{(int)response.StatusCode} {(reason.Length is > 0 and < 200 ? reason : response.ReasonPhrase)}", null, response.StatusCode);
    }

    private static string? Meta(JsonElement instance, string key) =>
        instance.GetProperty("Service").TryGetProperty("Meta", out var meta) && meta.ValueKind == JsonValueKind.Object && meta.TryGetProperty(key, out var value) ? value.GetString() : null;

    private string Id(ServiceName service) => $"{Prefix}{peer}-{service.Name}";

    private string CheckId(ServiceName service) => $"service:{Id(service)}";
}
