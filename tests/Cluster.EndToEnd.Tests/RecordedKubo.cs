using System.Text;
using Cluster.Testing.FakeIpfs;
using Ipld;

namespace Cluster.EndToEnd.Tests;

/// <summary>The IPFS daemon behind the IPFS proxy: gives the recorded response to each forwarded request, and answers the proxy's own requests
/// as Kubo does.</summary>
internal sealed class RecordedKubo : IAsyncDisposable
{
    private const string Forbidden = "403 - Forbidden\n";

    private readonly FakeIpfsDaemon daemon;

    // The parts of all uploads, and what Kubo makes of the recorded nodes in JSON: {"d":1}, {"d":2} and {"hello":"world","n":[1,2,3]}.
    // The last block is the file that the recorded cat reads.
    private readonly List<byte[]> blocks =
    [
        .. new[] { "A1616401", "A1616402", "A2616E830102036568656C6C6F65776F726C64" }.Select(Convert.FromHexString),
        Convert.FromHexString("0A0D0802120766696C6520610A1807"),
    ];

    public RecordedKubo() => daemon = new FakeIpfsDaemon(Respond);

    public string ApiMultiaddress => $"/ip4/127.0.0.1/tcp/{daemon.Port}";

    /// <summary>The exchange that is being replayed.</summary>
    public RecordedExchange? Current { get; set; }

    public ValueTask DisposeAsync() => daemon.DisposeAsync();

    private IEnumerable<Step> Respond(ReceivedRequest request)
    {
        var origin = request.Header("Origin");
        var isLocal = origin?.StartsWith("http://localhost", StringComparison.Ordinal) ?? true;
        if (request.Header("X-Forwarded-For") is not null) return Current?.Answer() ?? [new Step.Reset()];
        if (request.Method == "OPTIONS")
        {
            var allow = origin is not null && isLocal ? $"Access-Control-Allow-Methods: POST\r\nAccess-Control-Allow-Origin: {origin}\r\n" : "";
            return [Step.Text($"HTTP/1.1 204 No Content\r\n{allow}Vary: Origin, Access-Control-Request-Method, Access-Control-Request-Headers\r\n\r\n")];
        }

        if (!isLocal || (origin is null && request.Header("User-Agent")?.StartsWith("Mozilla", StringComparison.Ordinal) == true))
            return Step.Answer(403, Forbidden, "text/plain; charset=utf-8");
        if (request.Command == "version")
            return [Step.Text("HTTP/1.1 200 OK\r\nAccess-Control-Expose-Headers: X-Stream-Output, X-Chunked-Output, X-Content-Length\r\nContent-Length: 2\r\n\r\n{}")];
        if (request.Command == "config?arg=Import") return Step.Answer(200, """{"Key":"Import","Value":{}}""");
        if (request.Command.StartsWith("refs?", StringComparison.Ordinal)) return Step.Streamed([]);
        if (request.Command.StartsWith("block/get", StringComparison.Ordinal))
        {
            var hash = Cid.Parse(request.Command.Split('=', '&')[1]).Multihash;
            var block = blocks.First(data => hash.Code == MultihashCode.Identity
                ? hash.Digest.SequenceEqual(data)
                : new CidPrefix(1, hash.Code).Sum(Multicodec.Raw, data).Multihash == hash);
            return [Step.Text($"HTTP/1.1 200 OK\r\nContent-Length: {block.Length}\r\n\r\n"), new Step.Send(block)];
        }

        if (request.Body.Length > 0) blocks.AddRange(request.Parts.Select(part => Encoding.Latin1.GetBytes(part.Content)));
        // What is left are blocks to be pinned, whose recorded response holds what Kubo said.
        var text = Current?.BodyText ?? "";
        return Current?.Status == 200 ? Step.Streamed(text.Length == 0 ? [] : [text]) : Step.Answer(Current?.Status ?? 500, text, text.StartsWith('{') ? "application/json" : "text/plain; charset=utf-8");
    }
}
