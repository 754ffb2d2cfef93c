using System.IO.Pipelines;
using Cluster.Contracts;
using Cluster.Gateway.Http;

namespace Cluster.Gateway.PublicApi;

/// <summary>Serves the file that <c>tests/tools/api-reference</c> generates. It is the same on all peers, so it is public.</summary>
internal static class OpenApiEndpoint
{
    private const string FileName = "openapi.json";

    public static Route Route => new("GET", ApiJson.PathPrefix + FileName, Permission.Public, SendAsync);

    public static Stream Open() => typeof(OpenApiEndpoint).Assembly.GetManifestResourceStream(FileName)!;

    private static async ValueTask SendAsync(RequestContext context)
    {
        await using var file = Open();
        context.SetJsonHeaders();
        context.ResponseHeaders.ContentLength = file.Length;
        context.Count((int)file.Length);
        await file.CopyToAsync(context.Output, context.Aborted);
    }
}
