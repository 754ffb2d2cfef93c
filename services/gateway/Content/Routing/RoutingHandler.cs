using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Content.Responses;
using Cluster.Gateway.Http;
using Ipld;
using Libp2p;
using Libp2p.Ipns;

namespace Cluster.Gateway.Content.Routing;

/// <summary>Serves <c>/routing/v1</c>, through which IPFS clients find the holders of pins and the records of sites' names.</summary>
/// <param name="clients">The clients of the services.</param>
/// <param name="publicUrl">The URL under which readers reach the content gateway; empty if there is none.</param>
/// <param name="time">The source of the current time.</param>
internal sealed class RoutingHandler(ServiceClients clients, string publicUrl, TimeProvider time)
{
    private const string Json = "application/json";
    private const string JsonLines = "application/x-ndjson";
    private const string Supported = "this gateway answers only GET /routing/v1/providers/CID and GET /routing/v1/ipns/NAME";

    // Content may be added at any moment, so an empty answer is cached only briefly.
    private const int EmptyMaxAge = 15;
    private const int FoundMaxAge = 60;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    public ValueTask HandleAsync(RequestContext context)
    {
        context.ResponseHeaders.Vary = "Accept";
        return context.Path.Split('/') switch
        {
            ["", "routing", "v1", "providers" or "ipns" or "peers", _] when context.Method is not ("GET" or "HEAD") =>
                throw new ContentException(501, Supported),
            ["", "routing", "v1", "providers", var cid] => SendProvidersAsync(context, cid),
            ["", "routing", "v1", "ipns", _] when !Accepts(context, IpnsRecord.MediaType) && !Accepts(context, "*/*") =>
                throw new ContentException(406, $"a record has only one format: send Accept: {IpnsRecord.MediaType}"),
            ["", "routing", "v1", "ipns", var name] => SendRecordAsync(context, name),

            // The gateway passes such a path on if the reader asks for the format ipns-record.
            ["", "ipns", var name, ..] => SendRecordAsync(context, name),
            ["", "routing", "v1", "peers", _] => SendListAsync(context, "Peers", [], "public"),

            // The specification has these paths, the first for announcements and the second for an optional search.
            ["", "routing", "v1", "providers"] or ["", "routing", "v1", "dht", "closest", "peers", _] =>
                throw new ContentException(501, Supported),
            _ => throw new ContentException(400, "unknown path: " + Supported),
        };
    }

    /// <summary>A reverse proxy has a private address, but its callers may have any.</summary>
    private static bool IsCallerPrivate(RequestContext context) =>
        context.RemoteAddress is { } address
        && Multiaddr.FromIp(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address).IsPrivate
        && !context.RequestHeaders.ContainsKey("X-Forwarded-For") && !context.RequestHeaders.ContainsKey("Forwarded");

    private static bool Accepts(RequestContext context, string type) =>
        context.RequestHeaders.Accept.ToString().Contains(type, StringComparison.OrdinalIgnoreCase);

    private static async ValueTask SendListAsync(RequestContext context, string field, List<Provider> providers, string audience)
    {
        var isStream = Accepts(context, JsonLines);
        using var body = new PooledBufferWriter();
        using (var json = new Utf8JsonWriter(body))
        {
            if (isStream)
            {
                foreach (var provider in providers)
                {
                    Write(json, provider);
                    json.Flush();
                    json.Reset();
                    body.Append((byte)'\n');
                }
            }
            else
            {
                json.WriteStartObject();
                json.WriteStartArray(field);
                providers.ForEach(provider => Write(json, provider));
                json.WriteEndArray();
                json.WriteEndObject();
            }
        }

        var maxAge = providers.Count == 0 ? EmptyMaxAge : FoundMaxAge;
        context.ResponseHeaders.CacheControl = string.Create(CultureInfo.InvariantCulture, $"{audience}, max-age={maxAge}");
        await context.SendAsync(200, isStream ? JsonLines : Json, body);
    }

    private static void Write(Utf8JsonWriter json, Provider provider)
    {
        json.WriteStartObject();
        json.WriteString("Schema", "peer");
        json.WriteString("ID", provider.Id);
        json.WriteStartArray("Addrs");
        foreach (var address in provider.Addresses)
            json.WriteStringValue(address.ToString());
        json.WriteEndArray();
        json.WriteStartArray("Protocols");
        json.WriteStringValue(provider.Protocol);
        json.WriteEndArray();
        json.WriteEndObject();
    }

    private async ValueTask SendProvidersAsync(RequestContext context, string text)
    {
        if (!Cid.TryParse(text, out var cid, out _))
            throw new ContentException(422, "the path does not end with a CID: use /routing/v1/providers/CID");
        var request = new FindProvidersRequest { Cid = cid.ToByteString() };
        var found = await clients.UnaryAsync(
            "FindProviders", options => clients.Routing.FindProvidersAsync(request, options), CallTimeout, context.Aborted);
        var isPrivate = IsCallerPrivate(context);
        var providers = found.Daemons.Select(daemon => Provider.ForDaemon(daemon.Id, daemon.Addresses, isPrivate)).ToList();
        if (found.Served && publicUrl.Length > 0)
            providers.Add(Provider.ForGateway((await clients.GetLocalPeerIdAsync(context.Aborted)).ToPeerId(), new Uri(publicUrl)));
        var filter = new ProviderFilter(context.Query.Get("filter-addrs"), context.Query.Get("filter-protocols"));
        await SendListAsync(context, "Providers", [.. providers.Select(filter.Apply).OfType<Provider>()], isPrivate ? "private" : "public");
    }

    private async ValueTask SendRecordAsync(RequestContext context, string text)
    {
        if (!PeerId.TryParse(text, out var name, out _))
            throw new ContentException(400, "only an IPNS name such as k51... has a record");
        var request = new FindNameRecordRequest { Name = name.ToByteString() };
        var found = await clients.UnaryAsync(
            "FindNameRecord", options => clients.Routing.FindNameRecordAsync(request, options), CallTimeout, context.Aborted);

        // The specification prefers 200 with another media type, but older clients take that for a broken record. All understand 404.
        if (!IpnsRecord.TryRead(name, found.Record.Span, out var record, out _))
            throw new ContentException(404, "no site of this cluster has or follows this name");

        var remaining = Math.Max(0, (long)(record.Expiry - time.GetUtcNow()).TotalSeconds);
        var maxAge = Math.Min(remaining, record.TimeToLive > TimeSpan.Zero ? (long)record.TimeToLive.TotalSeconds : FoundMaxAge);
        var headers = context.ResponseHeaders;
        headers.CacheControl =
            string.Create(CultureInfo.InvariantCulture, $"public, max-age={maxAge}, stale-if-error={remaining - maxAge}");
        var fileName = context.GetParameter("filename") is { Length: > 0 } chosen ? chosen : $"{name.ToCidBase36()}.ipns-record";
        headers.ContentDisposition = ContentHeaders.FormatDisposition("attachment", fileName);
        headers.Expires = record.Expiry.ToString("R", CultureInfo.InvariantCulture);
        headers.ETag = $"\"{Convert.ToHexStringLower(SHA256.HashData(record.Bytes.Span), 0, 16)}\"";
        if (Preconditions.Evaluate(context.RequestHeaders, headers.ETag.ToString()) is not 200 and var status)
        {
            context.SendEmpty(status == 304 ? status : throw ContentHeaders.CreateUnmet(), json: false);
            return;
        }

        using var body = new PooledBufferWriter();
        body.Append(record.Bytes.Span);
        await context.SendAsync(200, IpnsRecord.MediaType, body);
    }
}
