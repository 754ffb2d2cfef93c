using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.FakeIpfs;
using Cluster.Gateway.Tests.Http;

namespace Cluster.EndToEnd.Tests;

/// <summary>Sends what the <c>ipfs</c> command, curl and JavaScript clients sent to the IPFS proxy of v1.1.6 to that of a whole peer, and compares
/// the responses. Forwarded requests meet the recorded responses of Kubo, the cluster has a real IPFS daemon.</summary>
[Trait("Category", "Golden")]
[Trait("Category", "Slow")]
public sealed class IpfsProxyRecordingTests(ITestOutputHelper output)
{
    private const string SeveralArguments = "v1.1.6 ignores all arguments but the first (marked as its fault)";
    private const string ListOptions = "v1.1.6 ignores the options of pin/ls (marked as its fault)";
    private const string ErrorType = "v1.1.6 passes text errors on as JSON (marked as its fault)";
    private const string OnlyHash = "v1.1.6 adds in spite of the error (marked as its fault)";
    private const string AddOptions = "v1.1.6 ignores options of add, and gives another result than Kubo without a word";
    private const string Spelling = "v1.1.6 ignores short names and other spellings of flags";
    private const string Crash = "the handler of v1.1.6 crashes (marked as its fault)";
    private const string SecondArgument = "the CID is pinned: it was the second argument of an earlier pin/add";
    private const string NoTrailers = "a client that is not known to read trailers gets the error as the status";
    private const string FirstRemoval = "the removal before it is not recorded";

    // Cases with another response than that of v1.1.6, and why.
    private static readonly Dictionary<(string File, string Case), string> Exceptions = new()
    {
        [("add.json", "add --only-hash")] = OnlyHash,
        [("add.json", "add --to-files")] = AddOptions,
        [("add.json", "add --nocopy")] = AddOptions,
        [("add.json", "add --preserve-mode --preserve-mtime")] = AddOptions,
        [("add.json", "add dir with directory-hamt options")] = AddOptions,
        [("curl-add.json", "add nocopy")] = AddOptions,
        [("curl-add.json", "add only-hash=1")] = Spelling,
        [("curl-add.json", "add w")] = Spelling,
        [("curl-pin.json", "pin/ls stream=1")] = Spelling,
        [("other.json", "dag import")] = "v1.1.6 forwards it, so that only one IPFS daemon pins the roots",
        [("curl-forward.json", "Host header")] = "on loopback, an API without credentials refuses unknown host names",
        [("curl-add.json", "add no parts")] = Crash,
        [("curl-add.json", "add truncated")] = "v1.1.6 reports a file whose upload broke off as added, before the error",
        [("curl-block-dag.json", "block/put pin=true GET")] = ErrorType,
        [("curl-block-dag.json", "block/put pin=true PUT")] = ErrorType,
        [("curl-block-dag.json", "dag/put pin=true no body")] = ErrorType,
        [("curl-pin.json", "pin/add two args")] = SeveralArguments,
        [("curl-pin.json", "pin/ls arg unknown")] = SecondArgument,
        [("curl-pin.json", "pin/update from unknown")] = SecondArgument,
        [("curl-pin.json", "pin/ls type=bogus")] = ListOptions,
        [("curl-pin.json", "pin/ls arg direct pin")] = ListOptions,
        [("curl-pin.json", "pin/ls arg, wrong type")] = ListOptions,
        [("curl-pin.json", "pin/ls two args")] = SeveralArguments,
        [("curl-pin.json", "pin/rm two")] = SeveralArguments,
        [("pin.json", "pin ls two")] = SeveralArguments,
        [("pin.json", "pin ls bad type")] = ListOptions,
        [("pin.json", "pin add several")] = SeveralArguments,
        [("pin.json", "pin add stdin")] = SeveralArguments,
        [("pin.json", "pin rm two")] = SeveralArguments,
        [("kubo-rpc-client.json", "add(..., {onlyHash: true})")] = OnlyHash,
        [("kubo-rpc-client.json", "add(..., {chunker: 'bogus'})")] = NoTrailers,
        [("kubo-rpc-client.json", "pin.rm again")] = FirstRemoval,
        [("ipfs-http-client.json", "add(..., {onlyHash: true})")] = OnlyHash,
        [("ipfs-http-client.json", "add(..., {chunker: 'bogus'})")] = NoTrailers,
        [("ipfs-http-client.json", "pin.rm again")] = FirstRemoval,
    };

    // Cases that cannot be replayed: the content below their paths is not recorded, or the IPFS daemon would look a name up in the DNS.
    private static readonly HashSet<(string File, string Case)> Skipped =
    [
        ("curl-pin.json", "pin/add path"), ("curl-pin.json", "pin/add bare path"), ("curl-pin.json", "pin/add ipns bad"), ("curl-pin.json", "pin/update from path"),
        ("curl-pin.json", "pin/rm path"), ("curl-pin.json", "pin/rm path not pinned"),
    ];

    [Fact]
    public async Task The_IPFS_proxy_responds_as_recorded()
    {
        string[] files = [.. GoldenFiles.Files(Path.Combine("kubo", "cli-through-proxy")), .. GoldenFiles.Files(Path.Combine("kubo", "js-clients"))];
        // Three peers with failing daemons are covered by tests of their own; the other two clients use the REST API.
        files = [.. files.Where(file => Path.GetFileName(file) is not ("three-peers.json" or "ipfs-cluster-api.json" or "nftstorage-ipfs-cluster.json"))];
        await using var kubo = new RecordedKubo();
        await using var anyContent = new AnyContentKubo();
        await using var cluster = await ClusterBuilder.DefaultPeers()
            .With(json => json["ipfs_connector"]!["ipfshttp"]!["node_multiaddress"] =
                anyContent.Cover((string)json["ipfs_connector"]!["ipfshttp"]!["node_multiaddress"]!))
            .With(json => json["api"]!["ipfsproxy"]!["node_multiaddress"] = kubo.ApiMultiaddress)
            .StartAsync();
        var peer = cluster.Peer;
        var differences = new List<string>();
        var compared = 0;
        foreach (var file in files)
        {
            using var recording = JsonDocument.Parse(await File.ReadAllBytesAsync(file));
            foreach (var (name, exchange) in Exchanges(recording.RootElement))
            {
                if (Skipped.Contains((Path.GetFileName(file), name))) continue;
                kubo.Current = exchange;
                compared++;
                if (await Task.Run(() => Compare(exchange, new IPEndPoint(IPAddress.Loopback, peer.Proxy.Port))) is not { } difference) continue;
                var text = $"{Path.GetFileName(file)}, {name}: {difference}";
                if (Exceptions.TryGetValue((Path.GetFileName(file), name), out var reason)) output.WriteLine($"{text} [{reason}]");
                else differences.Add(text);
            }
        }

        output.WriteLine($"{compared} requests compared");
        Assert.True(compared > 0, "no recording has a request that can be replayed");
        Assert.True(differences.Count == 0, $"{differences.Count} of {compared} responses differ:\n{string.Join('\n', differences)}");
    }

    private static IEnumerable<(string Name, RecordedExchange Exchange)> Exchanges(JsonElement recording)
    {
        foreach (var recorded in recording.GetProperty("cases").EnumerateArray())
        {
            if (!recorded.TryGetProperty("exchanges", out var exchanges)) continue;
            var name = (recorded.TryGetProperty("name", out var given) ? given : recorded.GetProperty("call")).GetString()!;
            foreach (var (i, entry) in exchanges.EnumerateArray().Index())
            {
                var exchange = new RecordedExchange(entry, recording);
                // A second request without a response shows that the connection was closed; here each has a connection of its own.
                if (exchange.IsReplayable && (i == 0 || exchange.Status is not null)) yield return (name, exchange);
            }
        }
    }

    private static string? Compare(RecordedExchange exchange, IPEndPoint proxy)
    {
        RawAnswer response;
        try
        {
            using var client = new RawHttp(proxy);
            client.Send(exchange.RequestBytes);
            response = client.Read(exchange.Method == "HEAD");
        }
        catch (IOException error)
        {
            return exchange.Status is null ? null : $"no response: {error.Message}";
        }

        if (response.Status != exchange.Status) return $"status {response.Status} {response.Body} instead of {exchange.Status} {exchange.BodyText}";
        return CompareHeaders(exchange, response) ?? CompareBody(exchange, response);
    }

    private static string? CompareHeaders(RecordedExchange exchange, RawAnswer response)
    {
        var wanted = Describe(exchange.ResponseHeaders).Select(header => header.Replace("<version>", "1.1.6", StringComparison.Ordinal)).ToHashSet();
        var got = Describe(response.Headers).ToHashSet();

        // Node's clients are not known to read trailers, so their adds are answered at the end, without any.
        var isNode = exchange.RequestBytes.AsSpan().IndexOf("user-agent: node"u8) >= 0;
        if (isNode && exchange.Target.StartsWith("/api/v0/add", StringComparison.Ordinal))
            wanted.Remove("Trailer: X-Stream-Error");
        return wanted.SetEquals(got) ? null : $"headers without {string.Join(", ", wanted.Except(got))} and with {string.Join(", ", got.Except(wanted))}";

        // How a body is framed and when a connection ends is each server's own choice.
        static IEnumerable<string> Describe(IEnumerable<KeyValuePair<string, string>> headers) => headers
            .Where(header => header.Key is not ("Date" or "Content-Length" or "Transfer-Encoding" or "Connection"))
            .Select(header => $"{header.Key}: {header.Value}");
    }

    private static string? CompareBody(RecordedExchange exchange, RawAnswer response)
    {
        var trailers = response.Trailers.Select(trailer => trailer.Value).FirstOrDefault();
        if (trailers != exchange.LateError) return $"trailer {trailers} instead of {exchange.LateError}";
        var command = new Uri("http://x" + exchange.Target).AbsolutePath;
        var isWholeList = command.EndsWith("/pin/ls", StringComparison.Ordinal) && (!exchange.Target.Contains("arg=", StringComparison.Ordinal) || exchange.Target.EndsWith("arg=", StringComparison.Ordinal));
        if (exchange.Status == 200 && (isWholeList || command.EndsWith("/repo/gc", StringComparison.Ordinal) || command.EndsWith("/api/v0/repo/stat", StringComparison.Ordinal)))
        {
            // What the recorded peer held is unknown; the documents must have the same form.
            return Lines(response.Body).All(line => line is JsonObject) ? null : $"no JSON objects: {response.Body}";
        }

        if (exchange.BodyText is not { } text || text == response.Body || exchange.Method == "HEAD") return null;
        var (wanted, got) = (Lines(text), Lines(response.Body));

        // A file without a name is reported under its CID, as by Kubo. The directory that wraps it keeps the empty name.
        var request = Encoding.Latin1.GetString(exchange.RequestBytes);
        if ((request.Contains("filename=\"\"", StringComparison.Ordinal) || !request.Contains("filename", StringComparison.Ordinal))
            && wanted.OfType<JsonObject>().FirstOrDefault(line => line["Hash"] is not null) is { } file && (string?)file["Name"] == "")
        {
            file["Name"] = (string?)file["Hash"];
        }

        return wanted.Count > 0 && wanted.Count == got.Count && wanted.Zip(got).All(pair => JsonNode.DeepEquals(pair.First, pair.Second))
            ? null
            : $"body {response.Body} instead of {text}";
    }

    private static List<JsonNode?> Lines(string text)
    {
        var lines = new List<JsonNode?>();
        foreach (var line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            try
            {
                lines.Add(JsonNode.Parse(line));
            }
            catch (JsonException)
            {
                lines.Add(JsonValue.Create(line));
            }
        }

        return lines;
    }
}
