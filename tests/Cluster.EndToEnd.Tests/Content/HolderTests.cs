using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests.Content;

public sealed class HolderTests
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    [KuboFact]
    public Task A_holder_stays_after_a_failed_removal_and_when_it_is_full() => RunAsync(stopKubo: false);

    [KuboFact, Trait("Category", "Long")]
    public Task A_full_holder_is_replaced_once_its_Kubo_has_stopped() => RunAsync(stopKubo: true);

    private static async Task RunAsync(bool stopKubo)
    {
        await using var cluster = await ClusterBuilder.Peers(2).StartAsync();
        var (other, holder) = (cluster.Members[0], cluster.Members[1]);
        var file = IpfsContent.CreateFile();
        var cid = await holder.Ipfs.AddFileAsync(file);
        await other.Peer.PinAsync(cid, $"replication=1&user-allocations={holder.Id}");

        using var removal = await other.Peer.Http.DeleteAsync(new Uri($"peers/{holder.Id}", UriKind.Relative));
        Assert.Contains("cannot remove peers", await removal.Content.ReadAsStringAsync());
        Assert.Equal([holder.Id], await other.Peer.AllocationsAsync(cid));

        // A restart is quicker than the expiry of the last free space that the holder published.
        await Task.WhenAll(other.Peer.StopDaemonAsync(), holder.Peer.StopDaemonAsync());
        await holder.Ipfs.CallAsync("config?arg=Datastore.StorageMax&arg=1kB");
        await Task.WhenAll(cluster.Members.Select(member => member.Peer.ConfigureAsync(PeerSettings.DisableRepinning)));
        await Task.WhenAll(other.Peer.StartDaemonAsync(), holder.Peer.StartDaemonAsync());
        await WaitForMetricAsync("ping", holder.Ipfs.Id);
        await WaitForMetricAsync("freespace", other.Id);
        Assert.DoesNotContain(holder.Id, await ReadMetricsAsync("freespace"));

        await other.Peer.PinAsync(cid, "replication=1&name=renamed");
        Assert.Equal([holder.Id], await other.Peer.AllocationsAsync(cid));
        await cluster.SamePinsetAsync(Timeout);
        Assert.Equal(1, await new[] { holder.Ipfs }.CountCopiesAsync(cid, file));
        if (!stopKubo)
            return;

        await holder.Ipfs.KillAsync();
        await WaitForMetricAsync("ping", "ipfs_down");
        await other.Peer.PinAsync(cid, "replication=1");
        Assert.Equal([other.Id], await other.Peer.AllocationsAsync(cid));

        Task<string> ReadMetricsAsync(string name) => other.Peer.Http.GetStringAsync(new Uri($"monitor/metrics/{name}", UriKind.Relative));

        Task WaitForMetricAsync(string name, string text) => Eventually.HoldsAsync(
            Timeout, async () => (await ReadMetricsAsync(name)).Contains(text) ? null : $"no metric {name} has {text}", cluster.Logs);
    }
}
