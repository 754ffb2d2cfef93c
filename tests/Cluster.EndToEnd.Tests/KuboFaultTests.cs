using System.Net;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>A peer beside a Kubo that restarts, collects garbage, requires credentials, or has no space left.</summary>
public sealed class KuboFaultTests
{
    private const int Megabyte = 1024 * 1024;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(3);

    [KuboFact]
    public Task Blocks_of_an_upload_are_kept_while_Kubo_collects_garbage() => UploadWithPauseAsync(TimeSpan.FromSeconds(3));

    [KuboFact]
    [Trait("Category", "Long")]
    public Task Blocks_of_an_upload_with_a_long_pause_are_kept_too() => UploadWithPauseAsync(TimeSpan.FromSeconds(40));

    [KuboFact]
    [Trait("Category", "Long")]
    public Task Blocks_of_a_CAR_with_a_long_pause_are_kept_although_its_root_comes_first() => UploadWithPauseAsync(TimeSpan.FromSeconds(40), isCar: true);

    [KuboFact]
    public async Task A_Kubo_that_requires_credentials_is_used_with_the_configured_ones()
    {
        await using var ipfs = await IpfsDaemon.StartAsync(new IpfsDaemonOptions
        {
            Implementation = IpfsImplementation.Kubo,
            ConfigureKubo = static json => json["API"]!["Authorizations"] = JsonNode.Parse("""{"peer":{"AuthSecret":"bearer:secret-token","AllowedPaths":["/api/v0"]}}"""),
        });
        await using var peer = await ClusterBuilder.DefaultPeers().CreatePeerAsync(ipfs.ApiMultiaddress);
        peer.Variables["CLUSTER_IPFSHTTP_APIAUTH"] = "bearer:secret-token";
        await peer.StartDaemonAsync();
        await AddAsync(peer, Distinct(1), TimeSpan.Zero);
        await UntilPinnedAsync(peer, 1);
        Assert.DoesNotContain("secret-token", peer.Log, StringComparison.Ordinal);
    }

    [KuboFact]
    [Trait("Category", "Long")]
    public async Task Pins_that_wait_while_Kubo_restarts_or_is_replaced_are_all_pinned_soon_after()
    {
        const int pins = 5000;
        var kubo = new IpfsDaemonOptions { Implementation = IpfsImplementation.Kubo };
        await using var ipfs = await IpfsDaemon.StartAsync(kubo);
        await using var peer = await ClusterBuilder.DefaultPeers().StartPeerAsync(ipfs.ApiMultiaddress);
        var poster = new PinPoster(peer, family: 96, connections: 16, limit: pins);
        await poster.RunAsync(CancellationToken.None);
        Assert.Equal(pins, poster.Acknowledged.Count);
        await ipfs.RestartAsync();
        await UntilPinnedAsync(peer, pins);

        await ipfs.KillAsync();
        await using var empty = await IpfsDaemon.StartAsync(kubo with { ApiPort = ipfs.ApiPort });
        await Eventually.HoldsAsync(Patience, async () => await CountAsync(empty) == pins ? null : "the empty repository lacks pins", () => peer.Log);
        await UntilPinnedAsync(peer, pins);
    }

    [KuboFact]
    [Trait("Category", "Long")]
    public async Task Imported_pins_all_reach_Kubo_and_none_is_reported_as_lost_meanwhile()
    {
        const int pins = 5000;
        await using var ipfs = await IpfsDaemon.StartAsync(new IpfsDaemonOptions { Implementation = IpfsImplementation.Kubo });
        await using var peer = await ClusterBuilder.DefaultPeers().CreatePeerAsync(ipfs.ApiMultiaddress);
        var file = Path.Combine(peer.Folder, "pins.json");
        await File.WriteAllLinesAsync(file, Enumerable.Range(0, pins).Select(static i =>
            $$"""{"cid":"{{InlineCids.Create(97, i)}}","type":"pin","mode":"recursive","max_depth":-1,"replication_factor_min":-1,"replication_factor_max":-1}"""));
        var import = await PublishedPrograms.RunAsync(PublishedPrograms.Service, ["--config", peer.Folder, "state", "import", "-f", file]);
        Assert.True(import.ExitCode == 0, import.Output);
        await peer.StartDaemonAsync();

        await Eventually.HoldsAsync(
            Patience,
            async () =>
            {
                Assert.Empty(await peer.LinesAsync("pins?filter=error,unexpectedly_unpinned"));
                return await CountAsync(ipfs) is var count && count == pins ? null : $"Kubo has {count} of {pins} pins";
            },
            () => peer.Log);
        await UntilPinnedAsync(peer, pins);
    }

    [MountFact]
    [Trait("Category", "Long")]
    public async Task A_full_disk_of_Kubo_is_named_and_uploads_work_again_when_there_is_room()
    {
        using var disk = SmallDisk.Mount(40 * Megabyte);
        await using var ipfs = await IpfsDaemon.StartAsync(new IpfsDaemonOptions { Implementation = IpfsImplementation.Kubo, Repository = Path.Combine(disk.Folder, "ipfs") });
        await using var peer = await ClusterBuilder.DefaultPeers().StartPeerAsync(ipfs.ApiMultiaddress);
        disk.Fill(30 * Megabyte);
        Assert.Contains("the disk of the IPFS daemon is full", await TryAddAsync(peer, Distinct(20), TimeSpan.Zero), StringComparison.Ordinal);
        disk.Free();
        await AddAsync(peer, Distinct(5), TimeSpan.Zero);
        await UntilPinnedAsync(peer, 1);
    }

    private static async Task UploadWithPauseAsync(TimeSpan pause, bool isCar = false)
    {
        await using var ipfs = await IpfsDaemon.StartAsync(new IpfsDaemonOptions
        {
            Implementation = IpfsImplementation.Kubo,
            StorageMax = 100 * Megabyte,
            CollectsGarbage = true,
            ConfigureKubo = static json =>
            {
                json["Datastore"]!["GCPeriod"] = "500ms";
                json["Datastore"]!["StorageGCWatermark"] = 1;
            },
        });
        await using var peer = await ClusterBuilder.DefaultPeers().StartPeerAsync(ipfs.ApiMultiaddress);
        var content = Distinct(20);
        var root = isCar
            ? await AddAsync(peer, await ExportAsync(content), pause, "format=car")
            : await AddAsync(peer, content, pause);
        await UntilPinnedAsync(peer, 1);

        // Nothing else keeps them afterwards.
        await Eventually.HoldsAsync(Patience, async () => await CountAsync(ipfs) == 1 ? null : "Kubo has more pins than the root", () => peer.Log);
        using var back = await peer.Http.PostAsync(new Uri(ipfs.ApiUri, $"cat?arg={root}&offline=true"), null);
        Assert.Equal(content, await back.Content.ReadAsByteArrayAsync());
    }

    /// <summary>Content without equal blocks.</summary>
    private static byte[] Distinct(int megabytes)
    {
        var content = new byte[megabytes * Megabyte];
        new Random(1).NextBytes(content);
        return content;
    }

    /// <summary>The CAR file that Kubo makes of a file: the root, and then what it links.</summary>
    private static async Task<byte[]> ExportAsync(byte[] content)
    {
        await using var ipfs = await IpfsDaemon.StartAsync(new IpfsDaemonOptions { Implementation = IpfsImplementation.Kubo });
        using var http = new HttpClient();
        using var form = new MultipartFormDataContent { { new ByteArrayContent(content), "file", "file.bin" } };
        using var added = await http.PostAsync(new Uri(ipfs.ApiUri, "add?cid-version=1"), form);
        var root = JsonNode.Parse(await added.Content.ReadAsStringAsync())!["Hash"];
        using var car = await http.PostAsync(new Uri(ipfs.ApiUri, $"dag/export?arg={root}"), null);
        return await car.Content.ReadAsByteArrayAsync();
    }

    private static async Task<string> AddAsync(PeerProcess peer, byte[] content, TimeSpan pause, string parameters = "cid-version=1")
    {
        var text = await TryAddAsync(peer, content, pause, parameters);
        return JsonNode.Parse(text)!["cid"]!.GetValue<string>();
    }

    /// <summary>Uploads a file with a pause in its middle; the response, or the error that follows it.</summary>
    private static async Task<string> TryAddAsync(PeerProcess peer, byte[] content, TimeSpan pause, string parameters = "cid-version=1")
    {
        using var form = new MultipartFormDataContent { { new PausedContent(content, pause), "file", "file.bin" } };
        using var answer = await peer.Http.PostAsync(new Uri("add?" + parameters, UriKind.Relative), form);
        var text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.StatusCode == HttpStatusCode.OK, $"{text}\n{peer.Log}");
        return answer.TrailingHeaders.TryGetValues("X-Stream-Error", out var errors) ? errors.First() : text.Trim();
    }

    private static Task UntilPinnedAsync(PeerProcess peer, int pins) => Eventually.HoldsAsync(
        Patience,
        async () => (await peer.LinesAsync("pins?filter=pinned")).Length is var pinned && pinned == pins ? null : $"{pinned} of {pins} are pinned",
        () => peer.Log);

    /// <summary>Number of recursive pins beside that of the empty directory, which every Kubo has.</summary>
    private static async Task<int> CountAsync(IpfsDaemon ipfs) => JsonNode.Parse(await PostAsync(ipfs, "pin/ls?type=recursive"))!["Keys"]!.AsObject().Count - 1;

    private static async Task<string> PostAsync(IpfsDaemon ipfs, string command)
    {
        using var http = new HttpClient();
        using var answer = await http.PostAsync(new Uri(ipfs.ApiUri, command), null);
        return await answer.Content.ReadAsStringAsync();
    }

    private sealed class PausedContent(byte[] content, TimeSpan pause) : HttpContent
    {
        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(content.AsMemory(0, content.Length / 2));
            await stream.FlushAsync();
            await Task.Delay(pause);
            await stream.WriteAsync(content.AsMemory(content.Length / 2));
        }

        protected override bool TryComputeLength(out long length)
        {
            length = content.Length;
            return true;
        }
    }
}
