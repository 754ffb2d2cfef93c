using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.Testing.LocalIpfs;
using Ipld;

namespace Cluster.EndToEnd.Tests.Serving;

/// <summary>Reads from copies that cannot be taken at their word. No Kubo here hashes what it reads.</summary>
public sealed class ReadSourceTests
{
    private readonly byte[] _file = IpfsContent.CreateFile(2_000_000);

    [KuboFact]
    public async Task No_read_ends_well_with_a_damaged_block()
    {
        await using var cluster = await ClusterBuilder.Peers(1).WithGateway().WithKuboGateway().StartAsync();
        var (_, peer, ipfs, _) = cluster.Members[0];
        var cid = await ipfs.AddFileAsync(_file, "cid-version=1");
        await PinAsync(peer, cid, "");
        await AssertServedAsync(peer, cid);

        // A Kubo shows a changed setting at once, but applies it only after a restart.
        await ipfs.CallAsync("config?arg=Datastore.HashOnRead&arg=true&bool=true");
        await File.WriteAllBytesAsync(GetSecondChunk(ipfs), new byte[256 << 10]);

        var (api, link) = ($"api/v1/content/{cid}", $"{peer.Gateway}/ipfs/{cid}");
        foreach (var url in (string[])[api, $"{api}?tar=true", $"{api}?car=true", link, $"{link}?format=tar"])
            await Assert.ThrowsAsync<HttpRequestException>(async () => (await peer.Http.GetAsync(url)).EnsureSuccessStatusCode());
    }

    [KuboFact]
    [Trait("Category", "Long")]
    public async Task The_copy_of_an_untrusted_peer_is_served_without_being_stored()
    {
        await using var cluster = await ClusterBuilder.Peers(2).WithGateway().WithKuboGateway().StartAsync();
        var (owner, volunteer) = (cluster.Members[0], cluster.Members[1]);
        var cid = await volunteer.Ipfs.AddFileAsync(_file, "cid-version=1");
        await PinAsync(owner.Peer, cid, $"replication=1&user-allocations={volunteer.Id}");
        await owner.Peer.StopDaemonAsync();
        await owner.Peer.ConfigureAsync(json =>
        {
            json["consensus"]!["crdt"]!["trusted_peers"] = new JsonArray(owner.Id);
            json["cluster"]!["pin_only_on_untrusted_peers"] = true;
        });
        await owner.Peer.StartDaemonAsync();

        await AssertServedAsync(owner.Peer, cid);

        Assert.False(File.Exists(GetSecondChunk(owner.Ipfs)));
    }

    [KuboFact]
    [Trait("Category", "Long")]
    public async Task A_copy_on_another_peer_of_a_lower_cluster_is_served_and_is_not_damaged()
    {
        await using var lower = await ClusterBuilder.Peers(2).WithoutRepinning().WithKuboGateway().StartAsync();
        var (front, holder) = (lower.Members[0], lower.Members[1]);
        await using var upper = await ClusterBuilder.DefaultPeers()
            .WithGateway()
            .StartPeerAsync($"/ip4/127.0.0.1/tcp/{front.Peer.Proxy.Port}");
        var cid = await holder.Ipfs.AddFileAsync(_file, "cid-version=1");
        await PinAsync(front.Peer, cid, $"replication=1&user-allocations={holder.Id}");
        await PinAsync(upper, cid, "");

        await AssertServedAsync(upper, cid);

        await front.Ipfs.CallAsync("repo/gc");
        var scrub = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["-l", $"/ip4/127.0.0.1/tcp/{upper.RestPort}", "scrub", cid]);
        Assert.True(scrub.ExitCode == 0, scrub.Output);
        Assert.DoesNotContain("is missing or unreadable", upper.Log);
        Assert.Equal("pinned", Assert.Single(await upper.StatusAsync(cid)).Value);
    }

    private static async Task PinAsync(PeerProcess peer, string cid, string query)
    {
        await peer.PinAsync(cid, query);
        await Eventually.HoldsAsync(async () => (await peer.StatusAsync(cid)).ContainsValue("pinned"));
    }

    private async Task AssertServedAsync(PeerProcess peer, string cid)
    {
        var link = $"{peer.Gateway}/ipfs/{cid}";
        Assert.Equal(_file, await peer.Http.GetByteArrayAsync(link));
        Assert.Equal(_file, await peer.Http.GetByteArrayAsync($"api/v1/content/{cid}"));
        using var request = new HttpRequestMessage(HttpMethod.Get, link) { Headers = { Range = new(700_000, 1_499_999) } };
        using var part = await peer.Http.SendAsync(request);
        Assert.Equal(_file[700_000..1_500_000], await part.Content.ReadAsByteArrayAsync());
    }

    private string GetSecondChunk(IpfsDaemon daemon) =>
        daemon.GetBlockFile(CidPrefix.V1.Sum(Multicodec.Raw, _file.AsSpan(256 << 10, 256 << 10)).ToString());
}
