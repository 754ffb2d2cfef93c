using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests;

[Trait("Category", "Slow")]
public sealed class OpenApiTests
{
    [Fact]
    public Task The_OpenAPI_file_and_the_reference_are_not_stale() => RunAsync("--check");

    [Fact]
    public Task The_OpenAPI_files_pass_the_default_rules_of_Redocly() => RunAsync("--lint");

    [KuboFact]
    public async Task Every_operation_responds_as_the_served_OpenAPI_file_says()
    {
        await using var cluster = await ClusterBuilder.DefaultPeers().With(json =>
        {
            foreach (var api in new[] { "restapi", "pinsvcapi" })
                json["api"]![api]!["basic_auth_credentials"] = new JsonObject { ["user"] = "password" };
        }).StartAsync();
        var peer = cluster.Peer;
        var url = $"http://user:password@{peer.Rest.Authority}";
        await RunAsync("--against", url, "openapi-pinning.json", peer.PinningService.AbsoluteUri);
        await RunAsync("--against", url, "openapi-proxy.json", peer.Proxy.AbsoluteUri);
        await RunAsync("--against", url);
    }

    private static async Task RunAsync(params string[] arguments)
    {
        var tool = Path.Combine(RepositoryPaths.Root, "tests/tools/api-reference");
        var (exitCode, output) = await PublishedPrograms.RunAsync(tool, arguments);
        Assert.True(exitCode == 0, output);
    }
}
