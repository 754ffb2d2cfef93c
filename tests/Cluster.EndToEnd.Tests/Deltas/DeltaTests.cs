using System.Net;
using Cluster.EndToEnd.Tests.Content;
using Ipld;
using static Cluster.EndToEnd.Tests.Content.IpfsContent;
using static Cluster.EndToEnd.Tests.Deltas.BalancedCluster;

namespace Cluster.EndToEnd.Tests.Deltas;

/// <summary>Uploads that send only what is new, through a load balancer.</summary>
public sealed class DeltaTests(BalancedCluster peers) : IClassFixture<BalancedCluster>
{
    [NginxFact]
    public async Task Versions_of_a_site_send_and_cost_only_their_changes()
    {
        const int Size = 720_000;
        var key = await peers.AddUserAsync("--max-bytes 1MB webmaster");
        await peers.RunAsync(peers.AdminKey, "sites add --owner webmaster docs");
        var (video, root) = (peers.Write("site/video", CreateFile(Size)), "");
        (string Key, string Option)[] publishers =
            [(key, ""), (key, ""), (peers.AdminKey, ""), (key, "--full"), (peers.AdminKey, "--full")];
        foreach (var (number, (publisher, option)) in publishers.Index())
        {
            peers.Write("site/index.html", CreateFile(100));
            var output = await peers.RunAsync(publisher, $"sites publish {option} docs site");
            if (number > 0)
                Assert.Equal(option.Length == 0, ReadSent(output) < 1000);
            root = ReadCid(output);
        }

        await peers.ExpectUsageAsync("webmaster", Size, Size + 5000);
        Assert.Equal(3, await peers.CountCopiesAsync($"{root}/video", video));
    }

    [NginxFact]
    public Task Publishing_a_broken_site_again_heals_it() => peers.PublishOverDamageAsync("broken", isChanged: false, isScrubbed: false);

    [NginxFact]
    public async Task A_delta_prints_what_a_full_add_prints_for_every_import_option()
    {
        var large = peers.Write("options/a b+%41/grüße", CreateFile());
        peers.Write("options/small", CreateFile(20_000));
        Directory.CreateDirectory(Path.Combine(peers.Folder, "options/empty"));
        File.CreateSymbolicLink(Path.Combine(peers.Folder, "options/link"), "small");

        // So many long names make a HAMT directory.
        for (var i = 0; i < 1100; i++)
            peers.Write($"wide/{new string('n', 230)}{i}", []);
        string[] variants =
        [
            "", "--cid-version 1", "--raw-leaves", "--layout trickle -s size-8192", "-s rabin-4096-16384-65536", "-s buzhash", "-w",
            "--hash blake2b-256", "--hash sha2-512", "--nocopy", "wide", "--hidden",
        ];
        foreach (var variant in variants)
        {
            // The other variants would mix a note about this file into their output.
            if (variant == "--hidden")
                peers.Write("options/.hidden", CreateFile(10));
            var earlier = await peers.RunAsync(peers.AdminKey, $"add -r -Q --rmin 1 --rmax 1 {variant} options");
            peers.Write("options/changed", CreateFile(50));
            peers.Write("wide/changed", CreateFile(50));
            var delta = await peers.RunAsync(peers.AdminKey, $"add -r --rmin 2 --rmax 2 --base {earlier} {variant} options");
            Assert.True(ReadSent(delta) < 19_000, $"{variant}: {ReadSent(delta)} bytes were sent");
            if (variant.Length == 0)
                Assert.Equal(2, await peers.CountCopiesAsync(Uri.EscapeDataString($"{ReadCid(delta)}/a b+%41/grüße"), large));

            var full = await peers.RunAsync(peers.AdminKey, $"add -r --no-pin --local {variant} options");
            Assert.Equal(full.Split('\n'), delta.Split('\n', StringSplitOptions.TrimEntries).Where(line => !line.StartsWith("sent ")));
        }
    }

    [NginxFact]
    public async Task A_killed_add_continues_and_its_pieces_are_no_pins()
    {
        const string Add = "add -Q --resume --rmin 1 --rmax 1 --cid-version 1 -s size-512 image";
        var key = await peers.AddUserAsync("--max-bytes 6MB --max-pins 1 resumer");
        var image = peers.Write("image", CreateFile(8300 * 512));
        await peers.RunWithFaultAsync(key, Add, UploadStep.BeforeRoot, KillAsync);

        await peers.ExpectUsageAsync("resumer", 8192 * 512, 5_000_000);
        foreach (var list in (string[])["allocations?filter=all", "pins", "pins?local=true", "api/v1/pins", "api/v1/changes"])
            Assert.DoesNotContain("piece", await peers.Cluster.Members[0].Peer.Http.GetStringAsync(new Uri(list, UriKind.Relative)));
        Assert.Matches("resumer +1 ", await peers.RunAsync(peers.AdminKey, "uploads ls"));
        await Task.WhenAll(peers.Cluster.Members.Select(member => member.Ipfs.CallAsync("repo/gc")));
        var output = await peers.RunAsync(key, Add);

        Assert.InRange(ReadSent(output), 108 * 512, 500_000);
        Assert.Equal(1, await peers.CountCopiesAsync(ReadCid(output), image));
        await peers.ExpectUsageAsync("resumer", image.Length, 4_700_000);
        Assert.Contains("no unfinished uploads", await peers.RunAsync(key, "add --discard"));
    }

    [NginxFact]
    public async Task A_base_that_is_unknown_or_goes_during_the_upload_costs_only_a_full_add()
    {
        const string Add = "add -Q --rmin 2 --rmax 2 --name data --base data data";
        var key = await peers.AddUserAsync("dropper");
        var first = peers.Write("data", CreateFile());
        var earlier = ReadCid(await peers.RunAsync(key, Add));
        var second = peers.Write("data", [.. first, 1]);

        var (code, output) = await peers.RunWithFaultAsync(key, Add, UploadStep.BeforeRoot, async _ =>
        {
            await peers.RunAsync(key, $"pin rm --no-status {earlier}");
            await peers.UntilAsync(async () => await peers.CountCopiesAsync(earlier, first) == 0);
        });

        Assert.True(code == 0, output);
        Assert.Equal(2, await peers.CountCopiesAsync(ReadCid(output), second));
    }

    [NginxFact]
    public async Task A_delta_needs_quota_for_its_new_blocks_and_is_not_sent_whole_in_vain()
    {
        var key = await peers.AddUserAsync("--max-bytes 1MB saver");
        var first = peers.Write("log", CreateFile());
        var add = $"add -Q --base {await peers.RunAsync(key, "add -Q log")} log";

        peers.Write("log", [.. first, .. CreateFile()]);
        var (code, output) = await peers.TryRunAsync(key, add);
        Assert.True(code == 2 && output.Contains("quota exceeded") && !output.Contains("sending everything"), output);

        // The two whole sizes exceed the quota.
        var longer = peers.Write("log", [.. first, 1]);
        Assert.Equal(3, await peers.CountCopiesAsync(ReadCid(await peers.RunAsync(key, add)), longer));
    }

    [NginxFact]
    public async Task Naming_another_users_block_gets_the_same_response_as_naming_an_absent_one()
    {
        var (victim, key) = (await peers.AddUserAsync("victim"), await peers.AddUserAsync("prober"));
        peers.Write("secret", CreateFile(100));
        var secret = Cid.Parse(await peers.RunAsync(victim, "add -Q --cid-version 1 secret"));
        var absent = CidPrefix.V1.Sum(Multicodec.Raw, CreateFile(100));

        Func<Cid, Task<(HttpStatusCode Status, string Body)>>[] probes =
        [
            cid => SendAsync(key, "format=delta", link: cid),
            cid => SendAsync(key, "format=delta", link: absent, root: cid),
            cid => SendAsync(key, $"format=delta&base={cid}", link: cid),
            cid => SendAsync(key, "format=piece&upload=key", link: cid),
        ];
        foreach (var (probe, status) in probes.Zip((int[])[409, 409, 404, 400]))
        {
            var response = await probe(secret);
            Assert.Equal(status, (int)response.Status);
            Assert.Equal(response, await probe(absent));
        }

        Assert.Empty(await peers.RunAsync(key, "pin ls"));
    }

    [NginxFact]
    public async Task A_forged_link_size_does_not_lower_the_charge()
    {
        var key = await peers.AddUserAsync("forger");
        var file = peers.Write("forged", CreateFile());
        var earlier = Cid.Parse(await peers.RunAsync(key, "add -Q --cid-version 1 forged"));

        // An IPFS daemon that has the pin already reads no block for it, and knows only the size that the root states.
        foreach (var ipfs in peers.Cluster.Members.Select(member => member.Ipfs))
            await ipfs.CallAsync("block/put?cid-codec=dag-pb&pin=true", CreateDirectory(earlier));
        Assert.Equal(HttpStatusCode.OK, (await SendAsync(key, $"format=delta&replication=2&base={earlier}", earlier)).Status);
        await peers.RunAsync(key, $"pin rm --no-status {earlier}");

        var size = (long)System.Text.Json.Nodes.JsonNode.Parse(
            await peers.Cluster.Members[0].Ipfs.CallAsync($"files/stat?arg=/ipfs/{earlier}"))!["CumulativeSize"]!;
        Assert.True(size > file.Length);
        await peers.ExpectUsageAsync("forger", size + CreateDirectory(earlier).Length, size + CreateDirectory(earlier).Length);
    }

    private static byte[] CreateDirectory(Cid link) =>
        DagPbNode.Encode([new(link, "file", 1)], new UnixFsNode { Type = UnixFsType.Directory }.Encode());

    /// <summary>Posts a CAR file with one directory, which links a block and says that it has one byte.</summary>
    private async Task<(HttpStatusCode Status, string Body)> SendAsync(string key, string query, Cid link, Cid? root = null)
    {
        var (node, car) = (CreateDirectory(link), new MemoryStream());
        var cid = CidPrefix.V1.Sum(Multicodec.DagPb, node);
        await CarWriter.WriteHeaderAsync(car, [root ?? cid], default);
        await CarWriter.WriteBlockAsync(car, cid, node, default);
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{peers.Port}/add?{query}")
        {
            Headers = { Authorization = new("Bearer", key) },
            Content = new MultipartFormDataContent { { new ByteArrayContent(car.ToArray()), "file", "file" } },
        };
        using var response = await peers.Cluster.Members[0].Peer.Http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
