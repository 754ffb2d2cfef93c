using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Gateway.Http;
using Cluster.Gateway.IpfsProxy;
using Cluster.Gateway.PinningService;
using Cluster.Gateway.PublicApi;
using Cluster.Gateway.Rest;
using Cluster.Gateway.Tests.Rest;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class OpenApiRouteTests
{
    [Fact]
    public async Task The_OpenAPI_files_have_exactly_the_routes_of_their_APIs()
    {
        await using var peer = await FakePeer.StartAsync();
        var address = Libp2p.Multiaddr.Parse($"/ip4/127.0.0.1/tcp/{peer.Endpoint.Port}");
        await using var proxy = new IpfsProxyApi(peer.Client, new() { NodeAddress = address }, peer.Log);
        var rest = new RestApi(peer.Client, peer.Log).Routes.ToList();
        await AssertDescribesAsync("openapi.json", rest);
        await AssertDescribesAsync(
            "openapi-pinning.json", new PinningServiceApi(peer.Client).Routes.Concat(rest.Where(route => route.Pattern == "/token")));

        // The others are old spellings of the same commands.
        await AssertDescribesAsync("openapi-proxy.json", proxy.Routes.Where(route => route is { Method: "POST", Pattern: not [.., '}'] }));
    }

    private static async Task AssertDescribesAsync(string name, IEnumerable<Route> routes)
    {
        await using var file = OpenApiEndpoint.Open(name);
        var described = (await JsonNode.ParseAsync(file))!["paths"]!.AsObject().Where(path => !PublicApiRouter.IsJson(path.Key))
            .SelectMany(path => path.Value!.AsObject().Select(verb => $"{verb.Key.ToUpperInvariant()} {path.Key}"));
        var served = routes.Select(route => $"{route.Method} {Regex.Replace(route.Pattern, "[:*][^}]*", "")}");

        // That route exists only to be rejected.
        Assert.Equal(served.Except(["GET /token"]).Order(), described.Order());
    }
}
