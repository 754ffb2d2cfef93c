using System.Text.Json.Nodes;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>Peers started on the stored data of released versions (<c>tests/released</c>, and <c>shared/released</c> beside the clone).</summary>
[Trait("Category", "EndToEnd")]
public sealed class ReleasedDataTests
{
    private static readonly Dictionary<string, string> Released = new[] { "../shared/released", "tests/released" }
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
            await peer.StartDaemonAsync();
            Assert.Equal(await ExpectedAsync("allocations.jsonl"), await AnswerAsync(peer, "allocations"));
            await AssertRequestsAsync(peer, Path.Combine(folder, "requests.json"));
            Assert.Equal((await ExpectedAsync("pins.jsonl")).Select(WithoutStatus), (await AnswerAsync(peer, "pins")).Select(WithoutStatus));
            Assert.Equal(0, await peer.StopDaemonAsync());

            await peer.StartDaemonAsync();
            Assert.Equal(await ExpectedAsync("allocations.jsonl"), await AnswerAsync(peer, "allocations"));
            await AssertRequestsAsync(peer, Path.Combine(folder, "requests.json"));
        }
        unpacked.Delete(recursive: true);

        Task<string[]> ExpectedAsync(string file) => File.ReadAllLinesAsync(Path.Combine(folder, file));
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
