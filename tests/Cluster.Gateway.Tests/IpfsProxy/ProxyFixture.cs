using System.Net;
using Cluster.Gateway.IpfsProxy;
using Cluster.Gateway.Tests.Http;
using Cluster.Gateway.Tests.Rest;
using Cluster.Model.Configuration;
using Cluster.Testing.FakeIpfs;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.IpfsProxy;

/// <summary>The IPFS proxy between the services of a peer in memory and an IPFS daemon with prepared responses.</summary>
internal sealed class ProxyFixture : IAsyncDisposable
{
    private readonly IpfsProxyApi api;
    private readonly TestApiServer server;

    private ProxyFixture(FakePeer peer, FakeIpfsDaemon ipfs, IpfsProxyApi api, TestApiServer server)
    {
        Peer = peer;
        Ipfs = ipfs;
        this.api = api;
        this.server = server;
    }

    public FakePeer Peer { get; }

    public FakeIpfsDaemon Ipfs { get; }

    public IPEndPoint Endpoint => server.Endpoint;

    /// <summary>Requests to the daemon that are not about headers.</summary>
    public IEnumerable<ReceivedRequest> Forwarded => Ipfs.Received.Where(static request => request.Method != "OPTIONS" && request.Command is not ("version" or "config?arg=Import"));

    /// <summary>Starts everything. What <paramref name="respond"/> leaves out is answered as by Kubo.</summary>
    public static async Task<ProxyFixture> StartAsync(
        Func<ReceivedRequest, IEnumerable<Step>?>? respond = null,
        Func<IpfsProxySection, IpfsProxySection>? configure = null,
        IReadOnlyDictionary<string, string>? credentials = null,
        bool forwardsOnlyReads = false)
    {
        var ipfs = new FakeIpfsDaemon(request => respond?.Invoke(request) ?? RespondAsKubo(request));
        FakePeer peer = await FakePeer.StartAsync();
        peer.PublicPins.CountCopies = static () => 1;
        var section = new IpfsProxySection { NodeAddress = Multiaddr.Parse($"/ip4/127.0.0.1/tcp/{ipfs.Port}") };
        var api = new IpfsProxyApi(peer.Client, configure?.Invoke(section) ?? section, NullLoggerFactory.Instance)
        {
            ForwardsOnlyReads = forwardsOnlyReads,
        };
        TestApiServer server = await TestApiServer.StartAsync(
            options => options with { Name = "ipfsproxy", Cors = null, Credentials = credentials, Fallback = api.ForwardAsync, Errors = new ProxyErrors() },
            null,
            [.. api.Routes]);
        return new ProxyFixture(peer, ipfs, api, server);
    }

    public RawAnswer Post(string command, string body = "", params string[] headers) => Request("POST", command, body, headers);

    public RawAnswer Request(string method, string command, string body = "", params string[] headers) => RawHttp.Once(
        Endpoint, $"{method} /api/v0/{command} HTTP/1.1\r\nHost: x\r\nContent-Length: {body.Length}\r\n{string.Concat(headers.Select(h => h + "\r\n"))}\r\n{body}");

    public async ValueTask DisposeAsync()
    {
        await server.DisposeAsync();
        await api.DisposeAsync();
        await Peer.DisposeAsync();
        await Ipfs.DisposeAsync();
    }

    private static IEnumerable<Step> RespondAsKubo(ReceivedRequest request)
    {
        string? origin = request.Header("Origin");
        bool isAllowed = origin is null or "http://allowed.example";
        if (request.Method == "OPTIONS")
        {
            string allow = origin is not null && isAllowed ? $"Access-Control-Allow-Origin: {origin}\r\n" : "";
            return [Step.Text($"HTTP/1.1 204 No Content\r\nVary: Origin, Access-Control-Request-Method\r\n{allow}\r\n")];
        }

        if (!isAllowed || (origin is null && request.Header("User-Agent")?.StartsWith("Mozilla", StringComparison.Ordinal) == true))
            return Step.Answer(403, "403 - Forbidden\n", "text/plain; charset=utf-8");
        return request.Command == "version"
            ? [Step.Text("HTTP/1.1 200 OK\r\nAccess-Control-Expose-Headers: X-Stream-Output\r\nX-Extra: of the daemon\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}")]
            : Step.Answer(404, "404 page not found\n", "text/plain; charset=utf-8");
    }
}
