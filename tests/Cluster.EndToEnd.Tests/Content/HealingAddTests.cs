using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

/// <summary>The original file is added again over its only copy, whose block files are damaged.</summary>
public sealed class HealingAddTests
{
    [KuboFact, Trait("Category", "Slow")]
    public async Task Adding_the_original_heals_the_only_copy_before_it_is_acknowledged()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithoutRepinning().StartAsync();
        var (contacted, other) = (cluster.Members[0], cluster.Members[1]);

        // A streamed upload to the contacted peer, whose damage a scrub has found. The corrupt root hides a corrupt leaf.
        var file = IpfsContent.CreateFile();
        var cid = await AddAsync(contacted, file);
        await UntilAsync(contacted, "pinned");
        await RotAsync(contacted, cid);
        await RotAsync(contacted, await contacted.Ipfs.AddFileAsync(file[262_144..524_288], "only-hash=true"));
        using (var scrub = await contacted.Peer.Http.PostAsync(new Uri(contacted.Peer.Rest, $"api/v1/scrub?cid={cid}"), null))
            scrub.EnsureSuccessStatusCode();
        await UntilAsync(contacted, "pin_error");
        await HealAsync(contacted);

        // A streamed and a small upload to another peer, whose damage has not been noticed.
        foreach (var length in (int[])[600_000, 1000])
        {
            file = IpfsContent.CreateFile(length);
            cid = await AddAsync(other, file);
            await UntilAsync(other, "pinned");
            await RotAsync(other, await other.Ipfs.AddFileAsync(file[..Math.Min(length, 262_144)], "only-hash=true"));
            await HealAsync(other);
        }

        // A missing first block makes the upload look new, but the corrupt one behind it is healed all the same.
        file = IpfsContent.CreateFile();
        cid = await AddAsync(contacted, file);
        await UntilAsync(contacted, "pinned");
        File.Delete(contacted.Ipfs.GetBlockFile(await contacted.Ipfs.AddFileAsync(file[..262_144], "only-hash=true")));
        await RotAsync(contacted, await contacted.Ipfs.AddFileAsync(file[262_144..524_288], "only-hash=true"));
        await HealAsync(contacted);

        async Task HealAsync(ClusterMember holder)
        {
            Assert.Equal(cid, await AddAsync(holder, file));
            Assert.Equal(1, await new[] { holder.Ipfs }.CountCopiesAsync(cid, file));
            await UntilAsync(holder, "pinned");
        }

        Task UntilAsync(ClusterMember holder, string status) => Eventually.HoldsAsync(
            TimeSpan.FromMinutes(1),
            async () => (await contacted.Peer.StatusAsync(cid)).GetValueOrDefault(holder.Id) == status ? null : $"not {status}",
            cluster.Logs);

        async Task<string> AddAsync(ClusterMember holder, byte[] content)
        {
            using var form = new MultipartFormDataContent { { new ByteArrayContent(content), "file", "file" } };
            var target = new Uri(contacted.Peer.Rest, $"add?stream-channels=false&replication=1&user-allocations={holder.Id}");
            using var response = await contacted.Peer.Http.PostAsync(target, form);
            var text = await response.Content.ReadAsStringAsync();
            return response.IsSuccessStatusCode ? (string)JsonNode.Parse(text)![0]!["cid"]! : throw new HttpRequestException(text);
        }
    }

    private static Task RotAsync(ClusterMember holder, string block) => File.WriteAllTextAsync(holder.Ipfs.GetBlockFile(block), "rotten");
}
