using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Cluster.Gateway.Access;
using Cluster.Gateway.Clients;
using Cluster.Gateway.Http;
using Cluster.Gateway.IpfsProxy;
using Cluster.Gateway.PinningService;
using Cluster.Gateway.Rest;
using Cluster.Gateway.Tests.Rest;
using Cluster.Hosting;
using Cluster.Model.Configuration;
using Cluster.Testing.FakeIpfs;
using Grpc.Core;
using Libp2p;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Gateway.Tests.Http;

/// <summary>Permissions, errors and callers on the routes of all three APIs.</summary>
public sealed class PipelineTests : IAsyncLifetime
{
    private const string Cid = "bafkqaefmoi3iuwdkddazbcbzgvz44ayh";

    private readonly FakeIpfsDaemon _ipfs = new(_ => Step.Answer(200, "{}", "application/json"));
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private FakePeer _peer = null!;
    private IpfsProxyApi _proxy = null!;
    private ApiServer? _server;

    public async ValueTask InitializeAsync()
    {
        _peer = await FakePeer.StartAsync();
        var section = new IpfsProxySection { NodeAddress = Multiaddr.Parse($"/ip4/127.0.0.1/tcp/{_ipfs.Port}") };
        _proxy = new IpfsProxyApi(_peer.Client, section, NullLoggerFactory.Instance);
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await _server.DisposeAsync();
        await _proxy.DisposeAsync();
        await _peer.DisposeAsync();
        await _ipfs.DisposeAsync();
        _http.Dispose();
    }

    [Theory]
    [InlineData("rest")]
    [InlineData("proxy")]
    [InlineData("pinning")]
    public async Task Every_route_but_health_needs_credentials(string api)
    {
        var open = new List<string>();
        foreach (var route in await StartAsync(api))
        {
            var path = string.Join('/', route.Pattern.Split('/').Select(segment => segment.StartsWith('{') ? "ipfs" : segment));
            if ((await SendAsync(route.Method, path, user: null)).Status != 401)
                open.Add($"{route.Method} {route.Pattern}");
        }

        Assert.Equal(["GET /health"], open);
        Assert.Equal(401, (await SendAsync("POST", "/health", user: null)).Status);
        Assert.Equal(401, (await SendAsync("GET", "/unknown", user: null)).Status);
        Assert.Empty(_peer.Callers);
    }

    [Theory]
    [InlineData("rest", StatusCode.NotFound, Model.PinValidation.NotInPinset, 404)]
    [InlineData("rest", StatusCode.InvalidArgument, "wrong", 400)]
    [InlineData("rest", StatusCode.FailedPrecondition, "not now", 400)]
    [InlineData("rest", StatusCode.NotFound, "no link named a", 400)]
    [InlineData("rest", StatusCode.ResourceExhausted, "not enough peers for the default", 500)]
    [InlineData("rest", StatusCode.Internal, "broken", 500)]
    [InlineData("proxy", StatusCode.NotFound, Model.PinValidation.NotInPinset, 500)]
    [InlineData("pinning", StatusCode.NotFound, "missing", 404)]
    [InlineData("pinning", StatusCode.InvalidArgument, "wrong", 400)]
    [InlineData("pinning", StatusCode.Internal, "broken", 500)]
    public async Task A_new_route_gets_the_errors_of_its_api(string api, StatusCode code, string text, int status)
    {
        await StartAsync(api, new Route("GET", "/new", Permission.Admin, _ => throw new RpcException(new Status(code, text))));
        var response = await SendAsync("GET", "/new", "ann");
        Assert.Equal(status, response.Status);
        Assert.Contains($":\"{text}\"", response.Body, StringComparison.Ordinal);
        Assert.EndsWith(api == "proxy" ? "}" : "}\n", response.Body, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("rest", Contracts.ErrorCause.NotPinned, 404)]
    [InlineData("rest", Contracts.ErrorCause.QuotaExceeded, 403)]
    [InlineData("rest", Contracts.ErrorCause.NotEnoughPeers, 409)]
    [InlineData("proxy", Contracts.ErrorCause.QuotaExceeded, 403)]
    [InlineData("pinning", Contracts.ErrorCause.CidDenied, 403)]
    [InlineData("pinning", Contracts.ErrorCause.QuotaExceeded, 409)]
    public async Task The_status_follows_from_the_cause_whatever_the_text(string api, Contracts.ErrorCause cause, int status)
    {
        var error = Contracts.ErrorCauses.ToException(new Status(StatusCode.Internal, "reworded"), cause);
        await StartAsync(api, new Route("GET", "/new", Permission.Admin, _ => throw error));
        Assert.Equal(status, (await SendAsync("GET", "/new?replication=2", "ann")).Status);
    }

    [Theory]
    [InlineData("rest", "GET", "/id", "Cluster/Id")]
    [InlineData("rest", "GET", "/pins", "Cluster/StatusAll")]
    [InlineData("rest", "GET", "/monitor/metrics/ping", "Monitor/Latest")]
    [InlineData("proxy", "POST", "/api/v0/repo/stat", "PeerNetwork/RepoStat")]
    [InlineData("pinning", "DELETE", "/pins/1", "PinningService/Remove")]
    public async Task The_caller_travels_with_single_calls_and_streams(string api, string method, string path, string call)
    {
        await StartAsync(api);
        await SendAsync(method, path, "zoë");
        await SendAsync(method, path, "ann");
        Assert.Equal(["zoë", "ann"], _peer.Callers.Where(seen => seen.Method == call).Select(seen => seen.User));
    }

    [Fact]
    public async Task The_caller_travels_with_the_blocks_and_the_pin_of_an_add()
    {
        await StartAsync("rest");
        using var upload = new MultipartFormDataContent { { new StringContent("content"), "file", "a" } };
        await SendAsync("POST", "/add", "ann", upload);
        Assert.Contains(("Connector/PutBlocks", "ann"), _peer.Callers);
        Assert.All(_peer.Callers.Where(seen => seen.Method != "Cluster/Calls"), seen => Assert.Equal("ann", seen.User));
        Assert.Equal("ann", Assert.Single(_peer.Cluster.Batched, call => call.Commit is not null).Caller.User);
    }

    [Theory]
    [InlineData("rest", "/pins/")]
    [InlineData("proxy", "/api/v0/pin/add/")]
    public async Task Batched_calls_have_their_own_callers_and_their_stream_has_none(string api, string path)
    {
        await StartAsync(api);
        var users = Enumerable.Range(0, 20).Select(i => i % 2 == 0 ? "ann" : "zoë");
        await Task.WhenAll(users.Select(user => SendAsync("POST", $"{path}{Cid}?name={user}", user)));
        var pins = _peer.Cluster.Batched.Where(call => call.Pin is not null).ToList();
        Assert.Equal(20, pins.Count);
        Assert.All(pins, call => Assert.Equal(call.Pin.Options.Name, call.Caller.User));
        Assert.Equal(("Cluster/Calls", null), Assert.Single(_peer.Callers, call => call.Method != "PinService/BatchGetPinStatuses"));
    }

    [Fact]
    public async Task The_next_request_of_a_connection_does_not_inherit_the_caller()
    {
        await StartAsync(
            "rest", new("GET", "/closed", Permission.Admin, RespondAsync), new("GET", "/open", Permission.Public, RespondAsync));
        Assert.Equal((200, "ann"), await SendAsync("GET", "/closed", "ann"));
        Assert.Equal((200, "none"), await SendAsync("GET", "/open", user: null));

        static ValueTask RespondAsync(RequestContext context) =>
            context.AnswerTextAsync(200, "text/plain", CurrentCaller.Value?.User ?? "none");
    }

    [Fact]
    public void A_malformed_caller_is_not_taken_for_an_absent_one()
    {
        var error = Assert.Throws<RpcException>(() => CallerHeader.Read([new Metadata.Entry("caller-bin", [0x0a, 0x7f])]));
        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
    }

    private async Task<IEnumerable<Route>> StartAsync(string api, params Route[] more)
    {
        (IEnumerable<Route> Routes, ApiErrors Errors) parts = api switch
        {
            "rest" => (new RestApi(_peer.Client, NullLoggerFactory.Instance).Routes, new RestErrors()),
            "proxy" => (_proxy.Routes, new ProxyErrors()),
            _ => (new PinningServiceApi(_peer.Client).Routes, new PinningServiceErrors()),
        };
        var options = new ApiServerOptions
        {
            Name = api,
            Endpoints = [new IPEndPoint(IPAddress.Loopback, 0)],
            Cors = null,
            Errors = parts.Errors,
            Fallback = api == "proxy" ? _proxy.ForwardAsync : null,
            ReadHeaderTimeout = TimeSpan.Zero,
            Credentials = new Dictionary<string, string> { ["ann"] = "secret", ["zoë"] = "secret" },
        };
        var log = new AccessLog(NullLogger.Instance, TimeProvider.System);
        _server = new ApiServer(options, new Router([.. parts.Routes, .. more]), log, NullLoggerFactory.Instance, TimeProvider.System);
        await _server.StartAsync(CancellationToken.None);
        return parts.Routes;
    }

    private async Task<(int Status, string Body)> SendAsync(string method, string path, string? user, HttpContent? content = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), _server!.Addresses.Single() + path) { Content = content };
        var credentials = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:secret"));
        request.Headers.Authorization = user is null ? null : new AuthenticationHeaderValue("Basic", credentials);
        using var response = await _http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
