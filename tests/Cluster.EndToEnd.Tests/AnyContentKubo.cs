using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Cluster.Testing.FakeIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>
/// Stands in front of a real IPFS daemon, and pretends to pin every CID. The recordings lack the content that they pin, for which the proxy
/// would wait.
/// </summary>
internal sealed class AnyContentKubo : IAsyncDisposable
{
    private readonly HttpClient _http = new();
    private readonly ScriptedIpfsDaemon _pins = new();
    private readonly FakeIpfsDaemon _front;
    private readonly ConcurrentBag<string> _pretended = [];
    private string _realPort = string.Empty;

    public AnyContentKubo() => _front = new(Respond);

    /// <summary>Takes the multiaddress of the real IPFS daemon, and returns the one to use in its place.</summary>
    public string Cover(string real)
    {
        _realPort = real.Split('/')[^1];
        return $"/ip4/127.0.0.1/tcp/{_front.Port}";
    }

    public async ValueTask DisposeAsync()
    {
        await _front.DisposeAsync();
        await _pins.DisposeAsync();
        _http.Dispose();
    }

    // All tests share one thread pool, so no thread may wait for the other daemon.
    private IEnumerable<Step> Respond(ReceivedRequest request)
    {
        Step[] response = [];
        yield return new Step.Do(async cancellationToken => response = await ForwardAsync(request, cancellationToken));
        foreach (var step in response)
            yield return step;
    }

    private async Task<Step[]> ForwardAsync(ReceivedRequest request, CancellationToken cancellationToken)
    {
        var port = request.Command.StartsWith("pin/", StringComparison.Ordinal) ? $"{_pins.Daemon.Port}" : _realPort;

        // No network has the content that is pretended, so the real IPFS daemon would search for it until the call times out.
        var offline = request.Command.StartsWith("block/get?", StringComparison.Ordinal) && !request.Command.Contains("offline=");
        using var message = new HttpRequestMessage(
            HttpMethod.Post, $"http://127.0.0.1:{port}{request.Target}{(offline ? "&offline=true" : string.Empty)}");
        message.Content = new ByteArrayContent(request.Body);
        if (request.Header("Content-Type") is { } type)
            message.Content.Headers.TryAddWithoutValidation("Content-Type", type);
        using var response = await _http.SendAsync(message, cancellationToken);

        // After a moment without an answer, the peer hashes its recent copies. It must not find out that this one has no blocks.
        if (!response.IsSuccessStatusCode && !offline && request.Command.StartsWith("block/get?", StringComparison.Ordinal)
            && _pretended.Any(cid => request.Command.Contains(cid, StringComparison.Ordinal)))
        {
            return [new Step.Hang()];
        }

        if (request.Command.StartsWith("pin/add?arg=", StringComparison.Ordinal))
            _pretended.Add(request.Command.Split('=', '&')[1]);
        var body = await response.Content.ReadAsByteArrayAsync(cancellationToken);
        if (request.Command.StartsWith("dag/import", StringComparison.Ordinal))
            NoteImportedPins(Encoding.UTF8.GetString(body));
        var trailers = string.Concat(response.TrailingHeaders.Select(static each => $"{each.Key}: {string.Concat(each.Value)}\r\n"));
        byte[] chunk = body.Length == 0 ? [] : [.. Encoding.ASCII.GetBytes($"{body.Length:x}\r\n"), .. body, .. "\r\n"u8];
        var head = $"HTTP/1.1 {(int)response.StatusCode} Status\r\nContent-Type: {response.Content.Headers.ContentType}\r\n";
        return [Step.Text($"{head}Transfer-Encoding: chunked\r\n\r\n"), new Step.Send(chunk), Step.Text($"0\r\n{trailers}\r\n")];
    }

    /// <summary>An import pins its roots in the real IPFS daemon, and the tracker would otherwise take those pins for lost.</summary>
    private void NoteImportedPins(string response)
    {
        foreach (var line in response.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            if ((string?)JsonNode.Parse(line)!["Root"]?["Cid"]?["/"] is { } root)
                _pins.Pin(root);
        }
    }
}
