using static Cluster.EndToEnd.Tests.Content.IpfsContent;
using static Cluster.EndToEnd.Tests.Deltas.BalancedCluster;

namespace Cluster.EndToEnd.Tests.Deltas;

internal static class DamagedSites
{
    /// <summary>Publishes a site, corrupts one block on every holder, publishes again, and expects two whole copies.</summary>
    public static async Task PublishOverDamageAsync(this BalancedCluster peers, string name, bool isChanged, bool isScrubbed)
    {
        var key = await peers.AddUserAsync(name);
        await peers.RunAsync(peers.AdminKey, $"sites add --owner {name} --rmin 2 --rmax 2 {name}");
        peers.Write($"{name}/index.html", CreateFile(100));
        var video = peers.Write($"{name}/video", CreateFile());
        var first = ReadCid(await peers.RunAsync(key, $"sites publish {name} {name}"));

        var leaf = await peers.Cluster.Members[0].Ipfs.AddFileAsync(video[..(256 << 10)], "only-hash=true&cid-version=1");
        var files = peers.Cluster.Members.Select(member => member.Ipfs.GetBlockFile(leaf)).Where(File.Exists).ToList();
        Assert.Equal(2, files.Count);
        files.ForEach(file => File.WriteAllBytes(file, CreateFile(256 << 10)));
        if (isScrubbed)
            Assert.NotEqual(0, (await peers.TryRunAsync(peers.AdminKey, $"scrub {first}")).ExitCode);
        if (isChanged)
            peers.Write($"{name}/index.html", CreateFile(100));

        var output = await peers.RunAsync(key, $"sites publish {name} {name}");

        Assert.Contains("is damaged", output);
        Assert.InRange(await peers.CountCopiesAsync($"{ReadCid(output)}/video", video), 2, 3);
    }
}
