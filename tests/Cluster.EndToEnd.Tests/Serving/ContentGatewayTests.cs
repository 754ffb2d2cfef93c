using System.Formats.Tar;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Ipld;

namespace Cluster.EndToEnd.Tests.Serving;

/// <summary>Tests of the content gateway on real Kubo, mostly through the peer that has no copy.</summary>
public sealed class ContentGatewayTests(ServingFixture serving) : IClassFixture<ServingFixture>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [KuboFact]
    public async Task Every_peer_returns_a_new_file_and_the_one_without_a_copy_stores_none_of_it()
    {
        var file = IpfsContent.CreateFile(1_000_000);
        var cid = await serving.AddAsync(("file", file));

        foreach (var member in serving.Cluster.Members.Reverse())
            Assert.Equal(file, await serving.DownloadAsync(member, $"/ipfs/{cid}"));

        var api = new Uri($"api/v1/content/{cid}", UriKind.Relative);
        Assert.Equal(file, await serving.Relay.Peer.Http.GetByteArrayAsync(api));
        var blocks = await ListBlocksAsync(cid);
        Assert.Equal(await File.ReadAllBytesAsync(serving.Holders[0].Ipfs.GetBlockFile(blocks[^1])), await ReadBlockAsync(blocks[^1]));
        var car = await serving.DownloadAsync(serving.Relay, $"/ipfs/{cid}?format=car");
        Assert.True(car.AsSpan().IndexOf(file.AsSpan(^1000)) > 0);
        Assert.All(blocks.Append(cid), block => Assert.False(File.Exists(serving.Relay.Ipfs.GetBlockFile(block))));
    }

    [KuboFact]
    public async Task The_metrics_count_requests_by_status_and_the_bytes_and_relays_of_a_download()
    {
        var cid = await serving.AddAsync(("file", IpfsContent.CreateFile(1_000_000)));
        string[] names = ["requests_total{status=\"206\"}", "requests_total{status=\"416\"}", "relays_total", "sent_bytes_total"];
        await serving.WaitUntilServedAsync(cid);
        var before = await ReadMetricsAsync(serving.Relay, names);
        var relaysOfHolder = await ReadMetricsAsync(serving.Holders[0], "relays_total");

        Assert.StartsWith("206 ", await serving.ReadAsync($"/ipfs/{cid}", "Range: bytes=0-59999"));
        Assert.StartsWith("416 ", await serving.ReadAsync($"/ipfs/{cid}", "Range: bytes=1000000-"));

        // A request is counted after its response has been sent, so the bytes can include the small root block that was read above.
        await Eventually.HoldsAsync(Timeout, async () =>
        {
            long[] growth = [.. (await ReadMetricsAsync(serving.Relay, names)).Zip(before, static (now, then) => now - then)];
            return growth is [1, 1, 1, >= 60_000 and < 61_000] ? null : string.Join(' ', growth);
        });
        Assert.Equal(relaysOfHolder, await ReadMetricsAsync(serving.Holders[0], "relays_total"));
    }

    [KuboFact]
    public async Task Curl_continues_a_partial_download()
    {
        var file = IpfsContent.CreateFile();
        var cid = await serving.AddAsync(("file", file));
        var path = Path.Combine(serving.Relay.Peer.Folder, "partial");
        await File.WriteAllBytesAsync(path, file[..300_001]);
        var url = $"{serving.Relay.Peer.Gateway}/ipfs/{cid}";

        var curl = await PublishedPrograms.RunAsync("curl", ["-fsS", "-C", "-", "-o", path, url]);

        Assert.True(curl.ExitCode == 0, curl.Output);
        Assert.Equal(file, await File.ReadAllBytesAsync(path));
    }

    [KuboFact]
    public async Task A_download_survives_the_kill_of_its_holder()
    {
        // The file is larger than all buffers on its way. The second holder's Kubo is off at first, so that the first one sends.
        var file = IpfsContent.CreateFile(48_000_000);
        var cid = await serving.AddAsync(("file", file));
        var first = serving.Holders[0];
        var second = serving.Holders[1];
        await serving.WaitUntilServedAsync(cid);
        await second.Ipfs.StopAsync();
        await serving.WaitUntilServedAsync(cid, serving.Relay);
        using var response = await serving.GetAsync(serving.Relay, $"/ipfs/{cid}");
        var failovers = (await ReadMetricsAsync(serving.Relay, "failovers_total"))[0];
        await second.Ipfs.RestartAsync();
        await first.Peer.KillDaemonAsync();
        try
        {
            await serving.WaitUntilServedAsync(cid, second);

            var received = await response.Content.ReadAsByteArrayAsync();

            Assert.True(file.AsSpan().SequenceEqual(received), serving.Cluster.Logs());
            await Eventually.HoldsAsync(async () => (await ReadMetricsAsync(serving.Relay, "failovers_total"))[0] > failovers);
        }
        finally
        {
            await first.Peer.StartDaemonAsync();
            await serving.WaitUntilRecoveredAsync();
        }
    }

    [KuboFact]
    public async Task A_damaged_block_is_never_sent_and_gets_healed()
    {
        // A file of this size is streamed, and not hashed by the gateway.
        var file = IpfsContent.CreateFile(2_000_000);
        var cid = await serving.AddAsync(("file", file));
        var holder = serving.Holders[0];
        await Eventually.HoldsAsync(async () => (await holder.Peer.StatusAsync(cid)).Values.Count(status => status == "pinned") == 2);
        var path = holder.Ipfs.GetBlockFile((await ListBlocksAsync(cid))[1]);
        var good = await File.ReadAllBytesAsync(path);
        await File.WriteAllBytesAsync(path, [.. good[..1000], (byte)~good[1000], .. good[1001..]]);

        // A peer that has just failed is asked last, so the damaged copy may not be the first to be read.
        await Eventually.HoldsAsync(
            Timeout,
            async () =>
            {
                Assert.Equal(file, await serving.DownloadAsync(holder, $"/ipfs/{cid}"));
                return await IsHealedAsync() ? null : "the block is damaged";
            },
            serving.Cluster.Logs);

        async Task<bool> IsHealedAsync()
        {
            try
            {
                return (await File.ReadAllBytesAsync(path)).SequenceEqual(good);
            }
            catch (FileNotFoundException)
            {
                // Healing deletes the block before it writes the good one.
                return false;
            }
        }
    }

    [KuboFact]
    public async Task A_directory_is_a_site_under_either_version_of_its_CID()
    {
        var cid = await AddTextsAsync(("index.html", "<html>home"), ("_redirects", "/old /index.html 302\n/app/* /index.html 200\n"));
        var host = $"Host: {Cid.Parse(cid).ToV1()}.ipfs.example.net";

        Assert.StartsWith("Qm", cid);
        Assert.Equal("200 <html>home", await serving.ReadAsync("/", host));
        Assert.Equal("200 <html>home", await serving.ReadAsync("/app/page", host));
        Assert.StartsWith("404 ", await serving.ReadAsync("/absent", host));
        using var redirect = await serving.GetAsync(serving.Relay, "/old", host);
        Assert.Equal((HttpStatusCode.Found, "/index.html"), (redirect.StatusCode, $"{redirect.Headers.Location}"));
        using var byPath = await serving.GetAsync(serving.Relay, $"/ipfs/{cid}/");
        Assert.StartsWith("sandbox ", byPath.Headers.GetValues("Content-Security-Policy").Single());
    }

    [KuboFact]
    public async Task A_directory_of_several_blocks_is_listed_archived_and_searched_by_name()
    {
        string[] names = [.. Enumerable.Range(0, 1100).Select(number => $"{new string('n', 220)}{number}.txt")];
        var cid = await AddTextsAsync([.. names.Select(name => (name, "text"))]);
        Assert.Equal(UnixFsType.HamtShard, FileNode.Parse(Cid.Parse(cid), await ReadBlockAsync(cid))!.Fields.Type);

        var listing = await serving.ReadAsync($"/ipfs/{cid}/");
        using var archive = new TarReader(new MemoryStream(await serving.DownloadAsync(serving.Relay, $"/ipfs/{cid}?format=tar")));

        Assert.All(names, name => Assert.Contains($"href=\"{name}\"", listing));
        var entries = new List<string>();
        while (await archive.GetNextEntryAsync() is { } entry)
            entries.Add(entry.Name);
        Assert.Equal(names.Select(name => $"{cid}/{name}").Append(cid).Order(), entries.Order());
        Assert.Equal("200 text", await serving.ReadAsync($"/ipfs/{cid}/{names[777]}"));
        Assert.StartsWith("404 ", await serving.ReadAsync($"/ipfs/{cid}/absent"));
    }

    [KuboFact]
    public async Task A_sharded_file_is_served_and_the_peer_without_a_copy_stores_none_of_it()
    {
        var file = IpfsContent.CreateFile(3_000_000);
        var cid = await serving.AddAsync("&shard=true&shard-size=1000000", ("file", file));

        Assert.Equal(file, await serving.DownloadAsync(serving.Relay, $"/ipfs/{cid}"));
        using var part = await serving.GetAsync(serving.Relay, $"/ipfs/{cid}", "Range: bytes=1500000-1500009");
        Assert.Equal(file[1_500_000..1_500_010], await part.Content.ReadAsByteArrayAsync());
        Assert.False(File.Exists(serving.Relay.Ipfs.GetBlockFile(cid)));
    }

    [KuboFact]
    public async Task No_request_reaches_content_that_the_holders_have_outside_the_pinset()
    {
        var other = "";
        foreach (var holder in serving.Holders)
            other = await holder.Ipfs.AddFileAsync("not for readers"u8.ToArray());
        var cid = await AddTextsAsync(("a.txt", "a"), ("_redirects", $"/out /../{other} 200\n"));
        var host = $"Host: {Cid.Parse(cid).ToV1()}.ipfs.example.net";

        Assert.StartsWith("404 ", await serving.ReadAsync($"/ipfs/{other}"));
        Assert.StartsWith("412 ", await serving.ReadAsync($"/ipfs/{other}", "Cache-Control: only-if-cached"));
        Assert.StartsWith("400 ", await serving.ReadAsync($"/ipfs/{cid}/..%2f{other}"));
        Assert.StartsWith("404 this path leads out", await serving.ReadAsync("/out", host));
        Assert.Equal("200 a", await serving.ReadAsync($"/ipfs/{cid}/a.txt?uri=ipfs://{other}"));
        Assert.Equal("200 a", await serving.ReadAsync($"/ipfs/{cid}/a.txt", "X-Forwarded-Host: localhost:1"));

        await serving.Relay.Peer.UnpinAsync(cid);
        await Eventually.HoldsAsync(async () => (await serving.ReadAsync($"/ipfs/{cid}/a.txt")).StartsWith("404 "));
    }

    [KuboFact]
    public async Task Half_a_copy_is_not_served()
    {
        // Without its last block, this directory would be served as if the file did not exist.
        var holder = serving.Holders[0];
        var file = await holder.Ipfs.AddFileAsync(IpfsContent.CreateFile(100), "pin=false");
        await holder.Ipfs.CallAsync("files/mkdir?arg=/half");
        await holder.Ipfs.CallAsync($"files/cp?arg=/ipfs/{file}&arg=/half/index.html");
        var cid = JsonNode.Parse(await holder.Ipfs.CallAsync("files/stat?arg=/half"))!["Hash"]!.GetValue<string>();
        await holder.Ipfs.CallAsync("files/rm?arg=/half&recursive=true");
        await holder.Ipfs.CallAsync($"block/rm?arg={file}");
        await serving.Relay.Peer.PinAsync(cid, $"replication=1&user-allocations={holder.Id}");

        foreach (var path in (string[])["/", "/index.html", "?format=car"])
            Assert.StartsWith("503 no peer can deliver a whole copy", await serving.ReadAsync($"/ipfs/{cid}{path}"));

        await serving.Relay.Peer.UnpinAsync(cid);
    }

    [KuboFact]
    public async Task A_Kubo_whose_file_says_NoFetch_is_not_used_until_it_runs_with_it()
    {
        var holder = serving.Holders[1];
        var cid = await holder.Ipfs.AddFileAsync(IpfsContent.CreateFile(100));
        await serving.Relay.Peer.PinAsync(cid, $"replication=1&user-allocations={holder.Id}");
        await serving.WaitUntilServedAsync(cid);
        serving.KuboFetches = true;
        try
        {
            await holder.Ipfs.RestartAsync();
            await holder.Ipfs.CallAsync("config?arg=Gateway.NoFetch&arg=true&bool=true");

            await Eventually.HoldsAsync(async () => (await serving.ReadAsync($"/ipfs/{cid}")).Contains("setting Gateway.NoFetch"));

            var doctor = await PublishedPrograms.RunAsync(PublishedPrograms.Service, ["--config", holder.Peer.Folder, "doctor"]);
            Assert.Contains("problem [gateway] the gateway of the IPFS daemon fetches content", doctor.Output);
        }
        finally
        {
            serving.KuboFetches = false;
            await holder.Ipfs.RestartAsync();
            await serving.WaitUntilServedAsync(cid);
            await serving.WaitUntilRecoveredAsync();
        }
    }

    /// <summary>Returns counters of a peer's content gateway. One that has counted nothing yet is not listed, and is 0.</summary>
    private static async Task<long[]> ReadMetricsAsync(ClusterMember member, params string[] names)
    {
        var lines = (await member.Peer.Http.GetStringAsync(new Uri($"http://127.0.0.1:{member.Peer.RestPort + 4}/metrics"))).Split('\n');
        var values = lines.Select(static line => line.Split(' ')).ToLookup(static words => words[0], static words => words[^1]);
        return [.. names.Select(name => (long)double.Parse(values[$"ipfscluster_content_{name}"].SingleOrDefault("0")))];
    }

    private Task<string> AddTextsAsync(params (string Name, string Text)[] files) =>
        serving.AddAsync([.. files.Select(file => (file.Name, Encoding.UTF8.GetBytes(file.Text)))]);

    private Task<byte[]> ReadBlockAsync(string cid) => serving.DownloadAsync(serving.Relay, $"/ipfs/{cid}?format=raw");

    private async Task<string[]> ListBlocksAsync(string cid) =>
    [
        .. (await serving.Holders[0].Ipfs.CallAsync($"refs?arg={cid}")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonNode.Parse(line)!["Ref"]!.GetValue<string>()),
    ];
}
