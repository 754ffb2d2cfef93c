using System.Net;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>Sharded files on real peers, judged by the bytes that the IPFS daemons hold after a garbage collection.</summary>
[Trait("Category", "Slow")]
public sealed class ShardedFileTests : IDisposable
{
    private const int Megabyte = 1_000_000;

    private readonly string _folder = Directory.CreateTempSubdirectory("shards-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [KuboFact]
    public async Task A_file_larger_than_any_peer_is_read_whole_after_a_peer_has_died()
    {
        await using var cluster = await ClusterBuilder.Peers(4).With(static json =>
        {
            PeerSettings.DisableRepinning(json);
            json["informer"]!["disk"]!["metric_ttl"] = "10s";
        }).StartAsync();
        var first = cluster.Members[0];
        await Task.WhenAll(cluster.Members.Select(static member => member.Ipfs.CallAsync("config?arg=Datastore.StorageMax&arg=18MB")));
        await Eventually.HoldsAsync(TimeSpan.FromMinutes(2), async () =>
        {
            var metrics = await RunAsync(first, "health metrics freespace");
            return metrics.Split("18 MB").Length == 5 ? null : metrics;
        }, cluster.Logs);
        var file = IpfsContent.CreateFile(20 * Megabyte);

        var root = await AddAsync(first, file, "--shard-size 1MB --rmin 2 --rmax 2");

        var stored = await CollectAndMeasureAsync(cluster);
        Assert.All(stored, static bytes => Assert.InRange(bytes, 1, 18 * Megabyte));
        Assert.InRange(stored.Sum(), 40 * Megabyte, 41 * Megabyte);
        await cluster.RemoveAsync(cluster.Members[1]);
        await RunAsync(first, $"get -o {_folder}/read {root}");
        Assert.Equal(file, await File.ReadAllBytesAsync(Path.Combine(_folder, "read")));

        // The reader's IPFS daemon has fetched at most the root block, to describe the file.
        Assert.InRange(Measure(first), stored[0], stored[0] + Megabyte);
    }

    [KuboFact]
    public async Task Commands_on_the_root_reach_all_shards_and_weaken_none_that_is_shared()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithoutRepinning().StartAsync();
        var (first, daemons) = (cluster.Members[0], cluster.Members.Select(static member => member.Ipfs).ToArray());
        var file = IpfsContent.CreateFile(2 * Megabyte);
        var root = await AddAsync(first, file, "--shard-size 600kB --rmin 1 --rmax 1");

        await RunAsync(first, $"pin move --wait --to peer2 {root}");
        Assert.True(await daemons[1].HasFileAsync(root, file));
        await RunAsync(first, $"pin add --wait -r 2 {root}");
        Assert.Contains("2 of 2 copies", await RunAsync(first, $"health copies {root}"));
        Assert.Equal(2, await daemons.CountCopiesAsync(root, file));

        // The second file begins as the first does, so they share shards.
        var other = await AddAsync(first, [.. file[..(6 * 262_144)], 1], "--shard-size 600kB --rmin 1 --rmax 1");
        await RunAsync(first, $"pin add --wait -r 1 {other}");
        await RunAsync(first, $"pin rm {other}");
        Assert.Contains("2 of 2 copies", await RunAsync(first, $"health copies {root}"));

        var block = await daemons[0].AddFileAsync(file[..262_144], "only-hash=true");
        await File.WriteAllTextAsync(daemons[0].GetBlockFile(block), "rotten");
        Assert.Contains("1 damaged and healed", await RunAsync(first, $"scrub {root}"));
        Assert.Equal(2, await daemons.CountCopiesAsync(root, file));

        // A shard of more than 5,984 blocks has two levels.
        var small = IpfsContent.CreateFile(60_000);
        var once = await AddAsync(first, small, "--chunker size-10 --rmin 1");
        Assert.Equal(once, await AddAsync(first, small, "--chunker size-10 --rmin 1"));
    }

    [KuboFact]
    public async Task An_update_through_the_proxy_keeps_the_shards_that_an_unsharded_successor_may_need()
    {
        await using var cluster = await ClusterBuilder.Peers(1).StartAsync();
        var member = cluster.Members[0];
        var file = IpfsContent.CreateFile(Megabyte);
        var sharded = await AddAsync(member, file, "--shard-size 600kB --rmin 1 --rmax 1 --name film");
        var whole = await member.Ipfs.AddFileAsync([.. file, 1], "pin=false");

        var (status, text) = await UpdateAsync(sharded, whole);

        Assert.Equal(HttpStatusCode.InternalServerError, status);
        Assert.Contains($"{whole} is being pinned and may need the shards of {sharded}", text);
        Assert.Matches(@"\| film \| PIN \| Repl. Factor: 1--1", await RunAsync(member, $"pin ls {whole}"));
        await member.Ipfs.CallAsync("repo/gc");
        await RunAsync(member, $"get -o {_folder}/read {sharded}");
        Assert.Equal(file, await File.ReadAllBytesAsync(Path.Combine(_folder, "read")));
        Assert.Equal(HttpStatusCode.OK, (await UpdateAsync(sharded, $"{whole}&unpin=false")).Status);

        // A sharded successor has its own claim on the shards, so the old version goes.
        var next = await AddAsync(member, [.. file, 2], "--shard-size 600kB --rmin 1 --rmax 1");
        Assert.Equal(HttpStatusCode.OK, (await UpdateAsync(sharded, next)).Status);
        Assert.DoesNotContain(sharded, await RunAsync(member, "pin ls --filter meta-pin"));

        async Task<(HttpStatusCode Status, string Text)> UpdateAsync(string from, string to)
        {
            var url = new Uri(member.Peer.Proxy, $"api/v0/pin/update?arg={from}&arg={to}");
            using var response = await member.Peer.Http.PostAsync(url, null);
            return (response.StatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    [KuboFact]
    public async Task A_file_whose_list_has_rotted_everywhere_is_healed_by_an_add_and_can_be_removed()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithoutRepinning().StartAsync();
        var (first, file) = (cluster.Members[0], IpfsContent.CreateFile(2 * Megabyte));
        var options = $"--shard-size 600kB --rmin 1 --rmax 1 --allocations {cluster.Members[1].Peer.Id}";
        var root = await AddAsync(first, file, options);
        var list = (await RunAsync(first, "pin ls --filter clusterdag-pin")).Split(' ')[0];
        var good = await File.ReadAllBytesAsync(first.Ipfs.GetBlockFile(list));

        await RotAsync();
        await AddAsync(first, file, options);

        Assert.Equal(good, await File.ReadAllBytesAsync(first.Ipfs.GetBlockFile(list)));
        Assert.InRange(Measure(first), 1, Megabyte / 10);

        // A peer remembers the lists that it has read.
        await first.Peer.StopDaemonAsync();
        await RotAsync();
        await first.Peer.StartDaemonAsync();
        await RunAsync(first, $"pin rm --no-status {root}");

        Assert.Empty((await RunAsync(first, "pin ls --filter meta-pin")).Trim());

        Task RotAsync() => Task.WhenAll(cluster.Members.Select(member => File.WriteAllTextAsync(member.Ipfs.GetBlockFile(list), "rotten")));
    }

    private static async Task<long[]> CollectAndMeasureAsync(LocalCluster cluster) =>
        await Task.WhenAll(cluster.Members.Select(static async member =>
        {
            await member.Ipfs.CallAsync("repo/gc");
            return Measure(member);
        }));

    private static long Measure(ClusterMember member) => new DirectoryInfo(Path.Combine(member.Ipfs.Repository, "blocks"))
        .EnumerateFiles("*.data", SearchOption.AllDirectories).Sum(static block => block.Length);

    private static async Task<string> RunAsync(ClusterMember member, string command)
    {
        var (exitCode, output) = await PublishedPrograms.RunAsync(
            PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{member.Peer.RestPort}", .. command.Split(' ')]);
        Assert.True(exitCode == 0, $"{command}: {output}\n{member.Peer.Log}");
        return output;
    }

    private async Task<string> AddAsync(ClusterMember member, byte[] file, string options)
    {
        var path = Path.Combine(_folder, "file");
        await File.WriteAllBytesAsync(path, file);
        return (await RunAsync(member, $"add -Q --wait --shard {options} {path}")).Trim();
    }
}
