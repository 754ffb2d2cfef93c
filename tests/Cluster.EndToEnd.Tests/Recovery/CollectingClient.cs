using System.Net.Http.Headers;
using System.Text.Json.Nodes;

namespace Cluster.EndToEnd.Tests.Recovery;

/// <summary>
/// A client that keeps storing and removing a few files in every way. All files consist of the same few hundred chunks, so most of what it
/// stores was garbage a moment ago. Only this client uses their roots, so it knows which of them must be readable.
/// </summary>
/// <param name="peer">The peer.</param>
/// <param name="kubo">The API of the peer's own Kubo.</param>
/// <param name="source">The API of another Kubo, from which the peer can fetch.</param>
/// <param name="chunks">The chunks of all clients.</param>
/// <param name="isDirect">Whether it uses Kubo without the cluster.</param>
internal sealed class CollectingClient(PeerProcess peer, Uri kubo, Uri source, byte[][] chunks, bool isDirect)
{
    public const int ChunkBytes = 512;

    /// <summary>A request of the cluster that takes this long counts as hanging.</summary>
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(100) };

    /// <summary>Kubo waits for ever if another program pins garbage that has just been deleted and that no node has.</summary>
    private static readonly TimeSpan DirectTimeout = TimeSpan.FromSeconds(3);

    private readonly List<Item> _items = [];

    /// <summary>The number of writes that were acknowledged, by their way.</summary>
    public Dictionary<string, int> Acknowledged { get; } = [];

    public static async Task<string> CallAsync(
        HttpMethod method, Uri uri, byte[]? file = null, CancellationToken cancellationToken = default)
    {
        using var request = new HttpRequestMessage(method, uri);
        if (file is not null)
        {
            var part = new ByteArrayContent(file) { Headers = { ContentType = new MediaTypeHeaderValue("application/octet-stream") } };
            request.Content = new MultipartFormDataContent { { part, "file", "file" } };
        }

        using var response = await Http.SendAsync(request, cancellationToken);
        var text = await response.Content.ReadAsStringAsync(cancellationToken);
        var hasLateError = response.TrailingHeaders.TryGetValues("X-Stream-Error", out var late) && late.Any(static text => text != "");
        return response.IsSuccessStatusCode && !hasLateError ? text : throw new HttpRequestException($"{uri}: {text} {late?.First()}");
    }

    /// <summary>Returns what Kubo answers for a file from its own disk.</summary>
    public static async Task<byte[]> ReadAsync(Uri kubo, string cid)
    {
        using var response = await Http.PostAsync(new Uri(kubo, $"cat?offline=true&arg={cid}"), null);
        return await response.Content.ReadAsByteArrayAsync();
    }

    /// <summary>Creates the files, and offers them at the other Kubo.</summary>
    public async Task PrepareAsync()
    {
        for (var i = 0; i < 4; i++)
        {
            byte[] bytes = [.. Random.Shared.GetItems(chunks, 20).SelectMany(static chunk => chunk)];
            var added = await CallAsync(HttpMethod.Post, new(source, $"add?cid-version=1&chunker=size-{ChunkBytes}"), bytes);
            _items.Add(new(bytes, (string)JsonNode.Parse(added)!["Hash"]!));
        }
    }

    /// <summary>Stores, repeats or removes one file. If that fails, the file counts as given up.</summary>
    public async Task StepAsync()
    {
        var item = _items[Random.Shared.Next(_items.Count)];
        var (way, cid) = (item.Way, item.Cid);
        item.Way = null;
        if (way is null || Random.Shared.Next(4) == 0)
        {
            way = isDirect ? await StoreDirectlyAsync(item) : await StoreInClusterAsync(item);
            item.Way = way;
            if (way is not null)
                Acknowledged[way] = Acknowledged.GetValueOrDefault(way) + 1;
        }
        else if (isDirect)
        {
            await TryDirectlyAsync($"files/rm?force=true&arg=/{cid}");
            await TryDirectlyAsync($"pin/rm?arg={cid}");
        }
        else
        {
            await CallAsync(HttpMethod.Delete, new(peer.Rest, $"pins/{cid}"));
        }
    }

    /// <summary>Reads every file that is kept from the peer's disk.</summary>
    public async Task CheckAsync()
    {
        foreach (var item in _items.Where(static item => item.Way is not null))
        {
            var bytes = await ReadAsync(kubo, item.Cid);
            Assert.True(item.Bytes.AsSpan().SequenceEqual(bytes), $"{item.Cid} is lost after its {item.Way}\n{peer.Log}");
        }
    }

    private async Task<string?> StoreInClusterAsync(Item item)
    {
        var (cid, options) = (item.Cid, $"cid-version=1&raw-leaves=true&chunker=size-{ChunkBytes}");
        var from = _items.Find(static other => other.Way is not null)?.Cid;
        string[] ways = ["add", "add through the proxy", "fetch", "fetch through the proxy", from is null ? "add" : "update"];
        var way = ways[Random.Shared.Next(ways.Length)];
        var answer = await (way switch
        {
            "add" => CallAsync(HttpMethod.Post, new(peer.Rest, $"add?{options}"), item.Bytes),
            "add through the proxy" => CallAsync(HttpMethod.Post, new(peer.Proxy, $"api/v0/add?{options}"), item.Bytes),
            "fetch" => CallAsync(HttpMethod.Post, new(peer.Rest, $"pins/{cid}")),
            "fetch through the proxy" => CallAsync(HttpMethod.Post, new(peer.Proxy, $"api/v0/pin/add?arg={cid}")),
            _ => CallAsync(HttpMethod.Post, new(peer.Rest, $"pins/{cid}?pin-update={from}")),
        });
        Assert.Contains(cid, answer);

        // A pin by CID promises the bytes only with its status.
        for (var tries = 0; !way.StartsWith("add", StringComparison.Ordinal) && !await IsPinnedAsync(); tries++)
        {
            if (tries == 600)
                throw new HttpRequestException($"the {way} of {cid} has not ended");
            await Task.Delay(100);
        }

        return way;

        async Task<bool> IsPinnedAsync() =>
            (await CallAsync(HttpMethod.Get, new(peer.Rest, $"pins/{cid}?local=true"))).Contains("\"pinned\"", StringComparison.Ordinal);
    }

    private async Task<string?> StoreDirectlyAsync(Item item)
    {
        var cid = item.Cid;
        var way = Random.Shared.GetItems(["direct add", "direct pin", "link"], 1)[0];
        var isPinned = way == "direct add"
            ? await TryDirectlyAsync($"add?cid-version=1&chunker=size-{ChunkBytes}", item.Bytes)
            : await TryDirectlyAsync($"pin/add?arg={cid}");
        if (!isPinned || way != "link")
            return isPinned ? way : null;

        // Only the link keeps the file afterwards.
        return await TryDirectlyAsync($"files/rm?force=true&arg=/{cid}") && await TryDirectlyAsync($"files/cp?arg=/ipfs/{cid}&arg=/{cid}")
            && await TryDirectlyAsync($"pin/rm?arg={cid}") ? way : null;
    }

    private async Task<bool> TryDirectlyAsync(string command, byte[]? file = null)
    {
        using var timeout = new CancellationTokenSource(DirectTimeout);
        var api = command.StartsWith("files/", StringComparison.Ordinal) && Random.Shared.Next(2) == 0 ? new(peer.Proxy, "api/v0/") : kubo;
        return await Record.ExceptionAsync(() => CallAsync(HttpMethod.Post, new(api, command), file, timeout.Token)) is null;
    }

    private sealed record Item(byte[] Bytes, string Cid)
    {
        /// <summary>The acknowledged write that keeps it; null if none does.</summary>
        public string? Way { get; set; }
    }
}
