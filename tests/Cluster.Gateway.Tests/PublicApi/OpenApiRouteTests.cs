using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Gateway.PublicApi;
using Cluster.Gateway.Rest;
using Cluster.Gateway.Tests.Rest;

namespace Cluster.Gateway.Tests.PublicApi;

public sealed class OpenApiRouteTests
{
    [Fact]
    public async Task The_OpenAPI_file_has_exactly_the_routes_of_the_REST_API()
    {
        await using var peer = await FakePeer.StartAsync();
        await using var file = OpenApiEndpoint.Open();
        var described = (await JsonNode.ParseAsync(file))!["paths"]!.AsObject().Where(path => !PublicApiRouter.IsJson(path.Key))
            .SelectMany(path => path.Value!.AsObject().Select(verb => $"{verb.Key.ToUpperInvariant()} {path.Key}"));
        var served = new RestApi(peer.Client, peer.Log).Routes
            .Select(route => $"{route.Method} {Regex.Replace(route.Pattern, "[:*][^}]*", "")}");

        // That route exists only to be rejected.
        Assert.Equal(served.Except(["GET /token"]).Order(), described.Order());
    }
}
