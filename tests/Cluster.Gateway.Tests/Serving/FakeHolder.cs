using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Gateway.Tests.Http;
using Libp2p;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>A peer with the gateway of its IPFS daemon, in which every path is the same file.</summary>
internal sealed class FakeHolder(string name) : IAsyncDisposable
{
    public const string Root = "bafybeigdyrzt5sfp7udm7hu76uh7y26nf3efuylqabf3oclgtqy55fbzdi";

    private TestApiServer? _server;

    public static byte[] File { get; } = [.. Enumerable.Range(0, 300_000).Select(index => (byte)(index % 251))];

    public ContentHolder Description { get; } =
        new() { Peer = PrivateKey.GenerateEd25519().PeerId.ToByteString(), PeerName = name, Allocated = true };

    public Uri Url { get; private set; } = null!;

    public Func<HolderState> Check { get; set; } = () => HolderState.Whole;

    /// <summary>Whether it looks for unknown CIDs, as Kubo does without <c>Gateway.NoFetch</c>.</summary>
    public bool Fetches { get; set; }

    /// <summary>The number of bytes of each response after which it waits for <see cref="Break"/>, and then cuts the connection.</summary>
    public int BreaksAfter { get; set; } = int.MaxValue;

    public Task Break { get; set; } = Task.CompletedTask;

    /// <summary>Replaces the file by another response.</summary>
    public RequestHandler? Respond { get; set; }

    /// <summary>The targets and headers of the requests, without the probes.</summary>
    public ConcurrentQueue<(string Target, Dictionary<string, string> Headers)> Requests { get; } = [];

    public async Task StartAsync()
    {
        _server = await TestApiServer.StartAsync(options => options with { Handler = HandleAsync });
        Url = new($"http://{_server.Endpoint}");
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _server, null) is { } server)
            await server.DisposeAsync();
    }

    private async ValueTask HandleAsync(RequestContext context)
    {
        if (context.Method == "HEAD" && context.Path.StartsWith("/ipfs/bafkrei"))
        {
            context.SendEmpty(Fetches ? 504 : 404, json: false);
            return;
        }

        Requests.Enqueue((context.RawTarget, context.RequestHeaders.ToDictionary(header => header.Key, header => $"{header.Value}")));
        await (Respond ?? SendFileAsync)(context);
    }

    private async ValueTask SendFileAsync(RequestContext context)
    {
        var (status, offset, length) = FileSelection.FromHeaders(context.RequestHeaders, $"\"{Root}\"", File.Length);
        context.SendEmpty(status, json: false);
        var headers = context.ResponseHeaders;
        (headers.ETag, headers.AcceptRanges, headers.ContentLength, headers["X-Ipfs-Roots"]) = ($"\"{Root}\"", "bytes", length, Root);
        (headers.CacheControl, headers.LastModified) = ("public, max-age=29030400, immutable", "Thu, 01 Jan 1970 00:00:01 GMT");
        if (status == 206)
            headers.ContentRange = $"bytes {offset}-{offset + length - 1}/{File.Length}";
        await context.Output.WriteAsync(File.AsMemory((int)offset, (int)Math.Min(length, BreaksAfter)));
        if (BreaksAfter >= length)
            return;

        // A response that ends short of its length makes the server close the connection after the bytes that were written.
        await Break.WaitAsync(context.Aborted);
    }
}
