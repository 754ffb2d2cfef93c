using System.Net;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>Peers started on the stored data of released versions (<c>tests/data/released</c>, and <c>shared/released</c> beside the clone).</summary>
[Trait("Category", "EndToEnd")]
public sealed class ReleasedDataTests
{
    private const int RecordedContentPort = 19401;

    private static readonly Dictionary<string, string> Released = new[] { "../shared/released", "tests/data/released" }
        .Select(static path => Path.GetFullPath(path, RepositoryPaths.Root)).Where(Directory.Exists).SelectMany(Directory.GetDirectories)
        .DistinctBy(Path.GetFileName).ToDictionary(static folder => Path.GetFileName(folder));

    public static TheoryData<string> Versions => [.. Released.Keys];

    [Theory]
    [MemberData(nameof(Versions))]
    public async Task A_peer_opens_the_data_of_a_released_version_whole(string version)
    {
        var unpacked = Directory.CreateTempSubdirectory("released-");
        var folder = Released[version];
        var tar = await PublishedPrograms.RunAsync("tar", ["-xf", Assert.Single(Directory.GetFiles(folder, "peer.tar.*"))], unpacked.FullName);
        Assert.True(tar.ExitCode == 0, tar.Output);

        await using var ipfs = await IpfsDaemon.StartAsync();
        await using (var peer = await PeerProcess.OpenAsync(Assert.Single(unpacked.GetDirectories()).FullName, ipfs.ApiMultiaddress))
        {
            var keys = await ReadIfRecordedAsync(folder, "credentials.json");
            if (keys is not null)
                peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", (string?)keys["admin"]);
            if (HasSites(folder))
                peer.Variables["CLUSTER_CONTENT_LISTENMULTIADDRESS"] = $"/ip4/127.0.0.1/tcp/{ContentPort(peer)}";
            await KeepPreviewsAliveAsync(peer, folder);
            await peer.StartDaemonAsync();
            Assert.Equal(await ExpectedAsync("allocations.jsonl"), await ListAllocationsAsync(peer, folder));
            await AssertRequestsAsync(peer, Path.Combine(folder, "requests.json"));
            await AssertAccessAsync(peer, folder, keys);
            await AssertSitesAsync(peer, folder);
            await AssertAlbumAsync(peer, folder);
            await AssertResumableUploadAsync(peer, folder, keys);
            Assert.Equal((await ExpectedAsync("pins.jsonl")).Select(WithoutStatus), (await AnswerAsync(peer, "pins")).Select(WithoutStatus));
            Assert.Equal(0, await peer.StopDaemonAsync());

            await peer.StartDaemonAsync();
            Assert.Equal(await ExpectedAsync("allocations.jsonl"), await ListAllocationsAsync(peer, folder));
            await AssertRequestsAsync(peer, Path.Combine(folder, "requests.json"));
            await AssertAccessAsync(peer, folder, keys);
            await AssertSitesAsync(peer, folder);
            await AssertAlbumAsync(peer, folder);
            await AssertResumableUploadAsync(peer, folder, keys);
        }
        unpacked.Delete(recursive: true);

        Task<string[]> ExpectedAsync(string file) => File.ReadAllLinesAsync(Path.Combine(folder, file));
    }

    [KuboTheory]
    [InlineData("ee916624-crdt", false)]
    [InlineData("bfee8140-crdt", false)]
    [InlineData("bfee8140-crdt", true)]
    [InlineData("c9efda62-crdt", false)]
    [InlineData("c9efda62-crdt", true)]
    [InlineData("39113a7c-crdt", false)]
    [InlineData("39113a7c-crdt", true)]
    [InlineData("11cbb5e4-crdt", false)]
    [InlineData("11cbb5e4-crdt", true)]
    [InlineData("11cbb5e4-raft", false)]
    public async Task The_backup_of_a_released_version_restores_whole(string version, bool isEncrypted)
    {
        var folder = Released[version];
        string[] location = isEncrypted ? ["--key-file", "encrypted/backup.key", "encrypted/backup"] : ["backup"];
        await using var cluster = await ClusterBuilder.DefaultPeers().CreateAsync();
        var peer = cluster.Peer;
        await KeepPreviewsAliveAsync(peer, folder);
        await peer.StartDaemonAsync();
        await RunAsync("tar", "-xf", Path.Combine(folder, isEncrypted ? "encrypted.tar.xz" : "backup.tar.xz"));

        var listed = await RunAsync(PublishedPrograms.Ctl, ["--enc", "json", "backup", "ls", .. location]);
        var summary = (await ReadIfRecordedAsync(folder, "backups.json"))!;

        // The encrypted backup has the same pins, but was made after the recorded one.
        if (isEncrypted)
            summary = new JsonObject { ["pins"] = summary["pins"]!.DeepClone(), ["cluster"] = summary["cluster"]!.DeepClone() };
        Assert.Empty(FindDifferences(summary, JsonNode.Parse(listed)));
        await RunAsync(PublishedPrograms.Ctl, ["backup", "verify", "--read-data", .. location]);
        await RunAsync(PublishedPrograms.Ctl, "--host", $"{peer.Rest}", "users", "add", "--role", "admin", "operator");
        var key = (await RunAsync("sh", "-c", $"\"$0\" --host {peer.Rest} --enc json keys create operator 2>notes | jq -r .secret", PublishedPrograms.Ctl)).Trim();
        await RunAsync("env", [$"CLUSTER_API_KEY={key}", PublishedPrograms.Ctl, "--host", $"{peer.Rest}", "backup", "restore", .. location]);

        peer.Http.DefaultRequestHeaders.Authorization = new("Bearer", key);
        var recorded = await File.ReadAllLinesAsync(Path.Combine(folder, "allocations.jsonl"));
        Assert.Equal(recorded.Select(Describe).Order(), (await ListAllocationsAsync(peer, folder)).Select(Describe).Order());
        await AssertRequestsAsync(peer, Path.Combine(folder, "requests.json"));

        // The IPFS daemon began empty and has no peers, so it can pin only what the backup has brought whole.
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(2),
            async () => (await AnswerAsync(peer, "pins?filter=error,queued,pinning,unexpectedly_unpinned")).FirstOrDefault(), () => peer.Log);
        if (await AssertAlbumAsync(peer, folder) is { } album)
        {
            var changed = await RunAsync(
                PublishedPrograms.Ctl, "--key", key, "--host", $"{peer.Rest}", "--enc", "json", "folder", "mkdir", "album/new");
            Assert.Equal(album, (string?)JsonNode.Parse(changed)!["base"]);
        }

        static string Describe(string line)
        {
            var pin = JsonNode.Parse(line)!;
            return $"{pin["cid"]} {pin["type"]} {pin["mode"]} {pin["name"]} {pin["expire_at"]} {pin["metadata"]}";
        }

        Task<string> RunAsync(string program, params string[] arguments) => RunInAsync(peer.Folder, program, arguments);
    }

    [KuboTheory]
    [InlineData("bfee8140-crdt", "link.txt", "QmVp6Xbrkc5QCLhsxPV8J12LKAEVmdMakvr6pPKP1fRFhL/1")]
    [InlineData("c9efda62-crdt", "link.txt", "QmdUb21iXUXPdvpdMb64AZEbcqxxRAjELeh8WBHMd5SKmt/1")]
    [InlineData("c9efda62-crdt", "admin-link.txt", "QmZz1wVvp6EgVBeyDyW2yrPTw1LmRtxxrKxipCvKj1WMxq")]
    public async Task A_link_that_a_released_version_has_signed_serves_its_file(string version, string file, string cid)
    {
        var folder = Released[version];
        var unpacked = Directory.CreateTempSubdirectory("released-").FullName;
        await RunInAsync(unpacked, "tar", "-xf", Path.Combine(folder, "peer.tar.xz"));
        await RunInAsync(unpacked, "tar", "-xf", Path.Combine(folder, "backup.tar.xz"));

        using var ports = PortReservation.Take();
        await using var ipfs = await IpfsDaemon.StartAsync(new()
        {
            ConfigureKubo = json =>
            {
                json["Addresses"]!["Gateway"] = $"/ip4/127.0.0.1/tcp/{ports.First}";
                json["Gateway"]!["NoFetch"] = true;
            },
        });
        await using (var peer = await PeerProcess.OpenAsync(Path.Combine(unpacked, "peer1"), ipfs.ApiMultiaddress))
        {
            peer.Variables["CLUSTER_CONTENT_LISTENMULTIADDRESS"] = $"/ip4/127.0.0.1/tcp/{ContentPort(peer)}";
            peer.Variables["CLUSTER_CONTENT_ACCESS"] = "keys";
            await KeepPreviewsAliveAsync(peer, folder);
            await peer.StartDaemonAsync();
            var key = $"CLUSTER_API_KEY={(await ReadIfRecordedAsync(folder, "credentials.json"))!["admin"]}";
            await RunInAsync(
                unpacked, "env", key, PublishedPrograms.Ctl, "--host", $"{peer.Rest}", "backup", "restore", "--merge", "backup");

            var link = new UriBuilder((await File.ReadAllTextAsync(Path.Combine(folder, file))).Trim()) { Port = ContentPort(peer) };
            using var stored = await peer.Http.PostAsync(new Uri(ipfs.ApiUri, $"cat?arg={cid}&offline=true"), null);
            using var served = await peer.Http.GetAsync(link.Uri);
            Assert.True(served.IsSuccessStatusCode, await served.Content.ReadAsStringAsync());
            Assert.Equal(
                await stored.EnsureSuccessStatusCode().Content.ReadAsByteArrayAsync(), await served.Content.ReadAsByteArrayAsync());
        }
        Directory.Delete(unpacked, recursive: true);
    }

    private static async Task<string> RunInAsync(string folder, string program, params string[] arguments)
    {
        var (code, output) = await PublishedPrograms.RunAsync(program, arguments, folder);
        Assert.True(code == 0, output);
        return output;
    }

    /// <summary>If the data has a preview, sets the peer's clock to an hour after it was made, because previews and pieces expire.</summary>
    private static async Task KeepPreviewsAliveAsync(PeerProcess peer, string folder)
    {
        var versions = (await ReadIfRecordedAsync(folder, "versions.json"))?["versions"]?.AsArray();
        if (versions?.FirstOrDefault(static version => (bool?)version!["preview"] == true) is not { } preview)
            return;
        var library = Directory.GetDirectories("/usr/lib").Select(static path => $"{path}/faketime/libfaketimeMT.so.1").FirstOrDefault(File.Exists);
        Assert.True(library is not null, "This test needs the Debian package libfaketime.");
        peer.Variables["LD_PRELOAD"] = library;
        peer.Variables["FAKETIME"] = $"{(((DateTimeOffset)preview["createTime"]!).AddHours(1) - DateTimeOffset.UtcNow).TotalSeconds:+0;-0}";
        peer.Variables["FAKETIME_DONT_FAKE_MONOTONIC"] = "1";
        peer.Variables["FAKETIME_FORCE_MONOTONIC_FIX"] = "0";
    }

    /// <summary>Compares the requests of the Pinning Service API, if the release recorded them.</summary>
    private static async Task AssertRequestsAsync(PeerProcess peer, string file)
    {
        if (!File.Exists(file))
            return;
        var listed = await peer.Http.GetStringAsync(new Uri(peer.PinningService, "pins?status=queued,pinning,pinned,failed&limit=1000"));
        Assert.Equal(Requests(await File.ReadAllTextAsync(file)), Requests(listed));

        // Pins that no request made are listed too, under their CID.
        static IEnumerable<string> Requests(string list) => JsonNode.Parse(list)!["results"]!.AsArray()
            .Where(static request => (string?)request!["requestid"] != (string?)request["pin"]!["cid"])
            .Select(static request => $"{request!["requestid"]} {request["created"]} {request["pin"]!.ToJsonString()}");
    }

    /// <summary>Compares users, keys and webhooks, and tries the keys, if the release recorded them.</summary>
    private static async Task AssertAccessAsync(PeerProcess peer, string folder, JsonNode? keys)
    {
        if (keys is null)
            return;
        foreach (var list in new[] { "users", "keys", "webhooks" })
        {
            var listed = JsonNode.Parse(await peer.Http.GetStringAsync(new Uri($"api/v1/{list}", UriKind.Relative)));
            Assert.Empty(FindDifferences(await ReadIfRecordedAsync(folder, $"{list}.json"), listed));
        }

        Assert.Equal(HttpStatusCode.OK, await GetStatusAsync("api/v1/pins", "alice"));
        Assert.Equal(HttpStatusCode.Forbidden, await GetStatusAsync("api/v1/webhooks", "alice"));
        Assert.Equal(HttpStatusCode.Unauthorized, await GetStatusAsync("api/v1/pins", "revoked"));

        async Task<HttpStatusCode> GetStatusAsync(string route, string key)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, route);
            request.Headers.Authorization = new("Bearer", (string?)keys[key]);
            using var response = await peer.Http.SendAsync(request);
            return response.StatusCode;
        }
    }

    /// <summary>Compares the sites with their IPNS names, the versions of one, and the denials, if the release recorded them.</summary>
    private static async Task AssertSitesAsync(PeerProcess peer, string folder)
    {
        if (!HasSites(folder))
            return;
        foreach (var (file, route) in new[] { ("sites", "sites"), ("versions", "sites/docs/versions"), ("denials", "denials") })
        {
            var recorded = (await File.ReadAllTextAsync(Path.Combine(folder, $"{file}.json")))
                .Replace($"localhost:{RecordedContentPort}/", $"localhost:{ContentPort(peer)}/", StringComparison.Ordinal);
            var listed = await peer.Http.GetStringAsync(new Uri($"api/v1/{route}", UriKind.Relative));
            Assert.Empty(FindDifferences(JsonNode.Parse(recorded), JsonNode.Parse(listed)));
        }
    }

    /// <summary>Checks that the folder means its newest version, and returns that; null if the release has not recorded it.</summary>
    private static async Task<string?> AssertAlbumAsync(PeerProcess peer, string folder)
    {
        var file = Path.Combine(folder, "album.txt");
        if (!File.Exists(file))
            return null;
        var newest = (await File.ReadAllLinesAsync(file))[^1];
        Assert.Equal(newest, (string?)(await peer.JsonAsync("api/v1/folders:resolve?name=album"))!["cid"]);
        if (await ReadIfRecordedAsync(folder, "album.json") is { } versions)
            Assert.Empty(FindDifferences(versions, await peer.JsonAsync("api/v1/folders:versions?folder=album")));
        return newest;
    }

    /// <summary>Checks that Alice's unfinished upload continues where it has stopped, if the release recorded one.</summary>
    private static async Task AssertResumableUploadAsync(PeerProcess peer, string folder, JsonNode? keys)
    {
        var file = Path.Combine(folder, "tus.txt");
        if (!File.Exists(file))
            return;
        using var request = new HttpRequestMessage(HttpMethod.Head, (await File.ReadAllTextAsync(file)).Trim());
        request.Headers.Authorization = new("Bearer", (string?)keys!["alice"]);
        request.Headers.Add("Tus-Resumable", "1.0.0");
        using var response = await peer.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.Equal(["1000"], response.Headers.GetValues("Upload-Length"));
        Assert.Equal(["400"], response.Headers.GetValues("Upload-Offset"));
    }

    private static bool HasSites(string folder) => File.Exists(Path.Combine(folder, "sites.json"));

    private static int ContentPort(PeerProcess peer) => peer.RestPort + 5;

    /// <summary>Returns the recorded values that have changed. Later versions may add fields, and webhooks and keys stay in use.</summary>
    private static IEnumerable<string> FindDifferences(JsonNode? recorded, JsonNode? actual) => (recorded, actual) switch
    {
        (JsonObject fields, JsonObject other) => fields
            .Where(static field => field.Key is not ("deliveredCount" or "queuedCount" or "abandonedCount" or "lastError"))
            .Where(field => field.Key != "lastUseTime" || !((DateTimeOffset?)other[field.Key] >= (DateTimeOffset?)field.Value))
            .SelectMany(field => FindDifferences(field.Value, other[field.Key])),
        (JsonArray items, JsonArray other) when items.Count == other.Count =>
            items.Zip(other, FindDifferences).SelectMany(static found => found),
        _ => JsonNode.DeepEquals(recorded, actual) ? [] : [$"{recorded?.GetPath()} was {recorded} and is {actual}"],
    };

    private static async Task<JsonNode?> ReadIfRecordedAsync(string folder, string name)
    {
        var file = Path.Combine(folder, name);
        return File.Exists(file) ? JsonNode.Parse(await File.ReadAllTextAsync(file)) : null;
    }

    /// <summary>Lists the pins as the release would have. It showed no expiry for a pin that only users keep.</summary>
    private static async Task<string[]> ListAllocationsAsync(PeerProcess peer, string folder)
    {
        const string Never = "0001-01-01T00:00:00Z";
        var recorded = File.ReadLines(Path.Combine(folder, "allocations.jsonl")).Select(static line => JsonNode.Parse(line)!);
        var endless = recorded.Where(static pin => (string?)pin["expire_at"] == Never).Select(static pin => $"{pin["cid"]}").ToHashSet();
        var lines = await AnswerAsync(peer, "allocations");
        for (var i = 0; i < lines.Length; i++)
        {
            var pin = JsonNode.Parse(lines[i])!;
            if ($"{pin["expire_at"]}" is not Never and var expiry && endless.Contains($"{pin["cid"]}"))
            {
                Assert.NotEmpty((await peer.JsonAsync($"api/v1/pins/{pin["cid"]}"))!["owners"]!.AsArray());
                lines[i] = lines[i].Replace($"\"expire_at\":\"{expiry}\"", $"\"expire_at\":\"{Never}\"", StringComparison.Ordinal);
            }
        }

        return [.. lines.Order(StringComparer.Ordinal)];
    }

    private static async Task<string[]> AnswerAsync(PeerProcess peer, string route)
    {
        var body = await peer.Http.GetStringAsync(new Uri(route, UriKind.Relative));
        return [.. body.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal)];
    }

    /// <summary>Removes what depends on the IPFS daemon: the one of the test does not hold the old peer's blocks.</summary>
    private static string WithoutStatus(string line)
    {
        var pin = JsonNode.Parse(line)!.AsObject();
        pin.Remove("peer_map");
        return pin.ToJsonString();
    }
}
