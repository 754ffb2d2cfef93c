using System.Diagnostics;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;

namespace Cluster.EndToEnd.Tests.Faults;

/// <summary>Injects faults into a cluster under load. Commands go to a member that the fault has spared.</summary>
internal sealed class FaultInjector(LocalCluster cluster, SteadyLoad load, Random random)
{
    /// <summary>The value that the peers must have in <c>replicas.repair_delay</c>.</summary>
    public const int RepairDelaySeconds = 10;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private ClusterMember _contact = cluster.Members[0];

    /// <summary>Injects a fault into a random member, and returns that member.</summary>
    public async Task<ClusterMember> InjectAsync(Fault fault)
    {
        var victim = Pick(cluster.Members);
        _contact = Pick([.. cluster.Members.Where(member => member != victim)]);
        if (fault == Fault.RottenBlock)
            return await RotAsync();
        await (fault switch
        {
            Fault.Drain => DrainAsync(victim),
            Fault.NewPeer => ReplaceAsync(victim),
            _ => RestartAsync(victim, wipe: fault == Fault.WipedDisk),
        });
        return victim;
    }

    /// <summary>Waits until <c>health copies</c> passes.</summary>
    public Task WaitUntilHealthyAsync() => Eventually.HoldsAsync(
        Timeout, async () => await RunAsync("health", "copies", "--list") is (not 0, var output) ? output : null, cluster.Logs);

    /// <summary>Waits for two more files, so that one add has begun and succeeded since the call.</summary>
    public Task WaitForAddsAsync()
    {
        var wanted = load.Acknowledged.Count + 2;
        return Eventually.HoldsAsync(
            Timeout,
            () => Task.FromResult(load.Acknowledged.Count >= wanted ? null : $"adds fail: {load.Errors.LastOrDefault()}"),
            cluster.Logs);
    }

    private static Task KillAsync(ClusterMember victim) => Task.WhenAll(victim.Peer.KillDaemonAsync(), victim.Ipfs.KillAsync());

    private async Task RestartAsync(ClusterMember victim, bool wipe)
    {
        await KillAsync(victim);
        string[] stores = [Path.Combine(victim.Ipfs.Repository, "blocks"), Path.Combine(victim.Ipfs.Repository, "datastore")];
        foreach (var folder in wipe ? stores.Concat(Directory.GetDirectories(victim.Peer.Folder)) : [])
            Directory.Delete(folder, recursive: true);
        if (wipe)
            await victim.Peer.RunOfflineAsync("stores", "replace", victim.Peer.Folder);
        await victim.Ipfs.RestartAsync();
        await victim.Peer.StartDaemonAsync("--bootstrap", _contact.Address);
        await cluster.ConnectDaemonsAsync();
    }

    private async Task ReplaceAsync(ClusterMember victim)
    {
        var deadId = victim.Id;
        await KillAsync(victim);

        // Its ports become free for other tests.
        load.SetMembers(cluster.Members.Where(member => member != victim));
        await cluster.RemoveAsync(victim);
        await cluster.JoinAsync(_contact);
        load.SetMembers(cluster.Members);

        // As in the manual, the dead machine is drained after the automatic repair. Later drains would otherwise wait for its uploads.
        await WaitUntilHealthyAsync();
        var (exitCode, output) = await RunAsync("peers", "drain", deadId);

        // A peer that dies within a minute of a cancelled drain has not become a member again. It needs none if no peer waits for it.
        Assert.True(exitCode == 0 || output.Contains("is neither a member nor allocated any pin"), $"{output}\n{cluster.Logs()}");
    }

    private async Task DrainAsync(ClusterMember victim)
    {
        await RequireAsync("peers", "drain", "--wait", victim.Id);
        await RequireAsync("peers", "drain", "--cancel", victim.Id);
    }

    private async Task<ClusterMember> RotAsync()
    {
        // A pin that is still moving after the last fault could lose the block to a garbage collection.
        var (cid, bytes) = Pick([.. load.Acknowledged]);
        string[] holders = [];
        await Eventually.HoldsAsync(Timeout, FindMoveAsync, cluster.Logs);
        var victim = Pick([.. cluster.Members.Where(member => holders.Contains(member.Id))]);
        var links = (await victim.Ipfs.CallAsync($"refs?arg={cid}&offline=true")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var block = Pick([cid, .. links.Select(line => JsonNode.Parse(line)!["Ref"]!.GetValue<string>())]);
        var path = victim.Ipfs.GetBlockFile(block);
        var stored = await File.ReadAllBytesAsync(path);
        stored[random.Next(stored.Length)] ^= 0xFF;
        await File.WriteAllBytesAsync(path, stored);

        // The command stands for the monthly scrub: a damaged copy counts as good until one finds it.
        var time = Stopwatch.StartNew();
        var (exitCode, output) = await RunAsync("scrub", cid);
        if (exitCode == 0 && await victim.Ipfs.HasFileAsync(cid, bytes))
            return victim;

        // On a busy machine, a healing can outlast the repair delay. Repair then replaces the holder, and the scrub loses sight of it.
        var failure = $"{victim} has not healed block {block} of {cid}: {output}\n{cluster.Logs()}";
        Assert.True(time.Elapsed.TotalSeconds >= RepairDelaySeconds, failure);
        await Eventually.HoldsAsync(Timeout, FindMoveAsync, cluster.Logs);
        Assert.False(holders.Contains(victim.Id), failure);
        foreach (var holder in cluster.Members.Where(member => holders.Contains(member.Id)))
            Assert.True(await holder.Ipfs.HasFileAsync(cid, bytes), $"{holder} has no whole copy of {cid} after the repair");
        return victim;

        async Task<string?> FindMoveAsync()
        {
            holders = await _contact.Peer.AllocationsAsync(cid);
            var statuses = await _contact.Peer.StatusAsync(cid);
            return holders.Length == 2 && holders.All(id => statuses.GetValueOrDefault(id) == "pinned") ? null : $"{cid} is still moving";
        }
    }

    private T Pick<T>(IReadOnlyList<T> items) => items[random.Next(items.Count)];

    private async Task RequireAsync(params string[] arguments)
    {
        var (exitCode, output) = await RunAsync(arguments);
        Assert.True(exitCode == 0, $"{string.Join(' ', arguments)}: {output}\n{cluster.Logs()}");
    }

    private Task<(int ExitCode, string Output)> RunAsync(params string[] arguments) =>
        PublishedPrograms.RunAsync(PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{_contact.Peer.RestPort}", .. arguments]);
}
