using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Content;

namespace Cluster.EndToEnd.Tests.Upgrades;

/// <summary>A client that uploads new files through one peer and unpins every second one. It records only what is acknowledged.</summary>
internal sealed class UploadingClient(PeerProcess peer)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    public ConcurrentDictionary<string, byte[]> Kept { get; } = [];

    public ConcurrentQueue<string> Unpinned { get; } = [];

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Interval);
        using var stopping = cancellationToken.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            var file = IpfsContent.CreateFile();
            using var body = new MultipartFormDataContent { { new ByteArrayContent(file), "file", "file" } };
            if (await SendAsync(HttpMethod.Post, "add?stream-channels=false", body) is not { } added)
                continue;

            var cid = (string)JsonNode.Parse(added)![0]!["cid"]!;
            if (Kept.Count <= Unpinned.Count)
                Kept[cid] = file;
            else if (await SendAsync(HttpMethod.Delete, $"pins/{cid}", null) is not null)
                Unpinned.Enqueue(cid);
        }
    }

    /// <summary>Returns the body of an acknowledgement, or null if the peer is down or rejects the request.</summary>
    private async Task<string?> SendAsync(HttpMethod method, string route, HttpContent? body)
    {
        using var request = new HttpRequestMessage(method, route) { Content = body };
        try
        {
            using var response = await peer.Http.SendAsync(request);
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync() : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
