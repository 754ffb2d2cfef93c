using System.Collections.Concurrent;
using Cluster.Contracts;
using Cluster.Contracts.V1;
using Cluster.Gateway.Http;
using Cluster.Gateway.PublicApi.Content;
using Cluster.Gateway.Tests.Http;
using Ipld;
using Libp2p;

namespace Cluster.Gateway.Tests.Serving;

/// <summary>A peer with the gateway of its IPFS daemon, which serves blocks, files and CARs by their own CIDs.</summary>
internal sealed class FakeHolder(string name, FakeContent content) : IAsyncDisposable
{
    private TestApiServer? _server;
    private int _probes;

    public static byte[] File { get; } = [.. Enumerable.Range(0, 300_000).Select(index => (byte)(index % 251))];

    public ContentHolder Description { get; } =
        new() { Peer = PrivateKey.GenerateEd25519().PeerId.ToByteString(), PeerName = name, Allocated = true };

    public Uri Url { get; private set; } = null!;

    public Func<HolderState> Check { get; set; } = () => HolderState.Whole;

    /// <summary>The description of its IPFS daemon; null for an older peer.</summary>
    public DescribeStoreResponse? Store { get; set; } = new() { HashesReads = true };

    /// <summary>Whether it looks for unknown CIDs, as Kubo does without <c>Gateway.NoFetch</c>.</summary>
    public bool Fetches { get; set; }

    /// <summary>The number of bytes of each file after which it waits for <see cref="Break"/>, and then cuts the connection.</summary>
    public int BreaksAfter { get; set; } = int.MaxValue;

    /// <summary>The offset in each file of a block that it cannot read.</summary>
    public int CorruptAt { get; set; } = int.MaxValue;

    public Task Break { get; set; } = Task.CompletedTask;

    /// <summary>Whether it sends the rest of the file after the <see cref="Break"/> instead.</summary>
    public bool ContinuesAfterBreak { get; set; }

    /// <summary>Awaited after the first byte of each block.</summary>
    public Task BlockBreak { get; set; } = Task.CompletedTask;

    public TaskCompletionSource BlockBegun { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether it answers no further request.</summary>
    public bool IsFrozen { get; set; }

    /// <summary>The number of requests for the empty block.</summary>
    public int Probes => Volatile.Read(ref _probes);

    /// <summary>Replaces the responses for files and CARs.</summary>
    public RequestHandler? Respond { get; set; }

    /// <summary>The blocks that it lacks.</summary>
    public ConcurrentBag<Cid> Lost { get; } = [];

    /// <summary>The blocks for which it sends other bytes.</summary>
    public ConcurrentBag<Cid> Damaged { get; } = [];

    /// <summary>The CIDs and paths on its denylist, each as "/ipfs/...".</summary>
    public ConcurrentBag<string> Listed { get; } = [];

    /// <summary>The method and target of each request, without the probes.</summary>
    public ConcurrentQueue<string> Requests { get; } = [];

    /// <summary>The targets and headers of the requests for files and CARs.</summary>
    public ConcurrentQueue<(string Target, Dictionary<string, string> Headers)> Streams { get; } = [];

    /// <summary>Returns how many bytes of a range it sends before its fault, which is all of them if it has none.</summary>
    public int GetSoundLength(long offset, long length) =>
        (int)Math.Min(Math.Min(length, BreaksAfter), offset <= CorruptAt ? CorruptAt - offset : length);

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

    private byte[] ReadStored(Cid cid) => Damaged.Contains(cid) ? new byte[content.Blocks[cid].Length] : content.Blocks[cid];

    private async ValueTask HandleAsync(RequestContext context)
    {
        if (IsFrozen)
            await Task.Delay(Timeout.Infinite, context.Aborted);
        if (context.Path == "/ipfs/bafkqaaa")
            Interlocked.Increment(ref _probes);
        var cid = Cid.Parse(context.Path.Split('/')[2]);
        if (!content.Blocks.TryGetValue(cid, out var block) && context.Method == "HEAD")
        {
            context.SendEmpty(Fetches ? 504 : 404, json: false);
            return;
        }

        Requests.Enqueue($"{context.Method} {context.RawTarget}");
        var format = context.Query.Get("format");
        if (block is null || Listed.Contains(context.Path) || Lost.Contains(cid))
        {
            context.SendEmpty(Listed.Contains(context.Path) ? 410 : 404, json: false);
        }
        else if (context.Method == "HEAD")
        {
            context.SendEmpty(200, json: false);
            context.ResponseHeaders.ContentType = "text/x-sniffed";
        }
        else if (format == "raw")
        {
            context.ResponseHeaders.ContentLength = block.Length;
            var start = BlockBreak.IsCompleted ? block.Length : 1;
            await context.Output.WriteAsync(ReadStored(cid).AsMemory(0, start));
            BlockBegun.TrySetResult();
            await BlockBreak.WaitAsync(context.Aborted);
            await context.Output.WriteAsync(ReadStored(cid).AsMemory(start));
        }
        else
        {
            Streams.Enqueue((context.RawTarget, context.RequestHeaders.ToDictionary(header => header.Key, header => $"{header.Value}")));
            await (Respond?.Invoke(context) ?? (format == "car" ? SendCarAsync(context, cid) : SendFileAsync(context, cid)));
        }
    }

    /// <summary>Like Kubo, it ends a CAR at a lost block without an error, and applies no denylist inside it.</summary>
    private async ValueTask SendCarAsync(RequestContext context, Cid root)
    {
        var output = context.Output.AsStream(leaveOpen: true);
        await CarWriter.WriteHeaderAsync(output, [root], default);
        foreach (var cid in content.Walk(root).TakeWhile(cid => !Lost.Contains(cid)))
            await CarWriter.WriteBlockAsync(output, cid, Damaged.Contains(cid) ? [1] : content.Blocks[cid], default);
    }

    private async ValueTask SendFileAsync(RequestContext context, Cid cid)
    {
        byte[] file = [.. content.Walk(cid).Where(part => part.Codec == Multicodec.Raw).SelectMany(ReadStored)];
        var (status, offset, length) = FileSelection.FromHeaders(context.RequestHeaders, $"\"{cid}\"", file.Length);
        context.SendEmpty(status, json: false);
        context.ResponseHeaders.ContentLength = length;
        if (status == 206)
            context.ResponseHeaders.ContentRange = $"bytes {offset}-{offset + length - 1}/{file.Length}";
        var sound = GetSoundLength(offset, length);
        await context.Output.WriteAsync(file.AsMemory((int)offset, sound));
        if (sound == length)
            return;

        // A response that ends short of its length makes the server close the connection after the bytes that were written.
        await Break.WaitAsync(context.Aborted);
        if (ContinuesAfterBreak)
            await context.Output.WriteAsync(file.AsMemory((int)offset + sound, (int)length - sound));
    }
}
