using System.IO.Pipelines;
using Cluster.Contracts;
using Cluster.Gateway.Access;
using Cluster.Gateway.Http;

namespace Cluster.Gateway.PublicApi;

/// <summary>Serves the files that <c>tests/tools/api-reference</c> generates. All peers have the same, so they are public.</summary>
internal static class OpenApiEndpoint
{
    private static readonly string[] FileNames = ["openapi.json", "openapi-pinning.json", "openapi-proxy.json"];

    public static IEnumerable<Route> Routes =>
        FileNames.Select(name => new Route("GET", ApiJson.PathPrefix + name, Permission.Public, context => SendAsync(context, name)));

    public static Stream Open(string name) => typeof(OpenApiEndpoint).Assembly.GetManifestResourceStream(name)!;

    private static async ValueTask SendAsync(RequestContext context, string name)
    {
        await using var file = Open(name);
        context.SetJsonHeaders();
        context.ResponseHeaders.ContentLength = file.Length;
        context.Count((int)file.Length);
        await file.CopyToAsync(context.Output, context.Aborted);
    }
}
