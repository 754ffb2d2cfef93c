using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Hosting;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Consul;

/// <summary>The services of a peer find each other by Consul's own agent.</summary>
[Trait("Category", "Long")]
public sealed class ConsulTests
{
    private static readonly TimeSpan limit = TimeSpan.FromMinutes(1);
    private static int _pins;

    [Fact]
    public async Task Separate_services_find_each_other_and_a_killed_one_is_replaced()
    {
        await using var consul = await ConsulServer.StartAsync();
        await using var ipfs = await IpfsDaemon.StartAsync();
        await using var peer = await InitialiseAsync(ipfs, consul);
        await using var services = new SeparateServices(peer);
        services.StartAll();
        await AllPassAsync(consul);
        await PinAsync(peer, services);

        // Its replacement is used although the check of the killed one has not failed.
        await services.KillAsync(ServiceName.Connector);
        services.Start(ServiceName.Connector);
        await PinAsync(peer, services);

        // Without a replacement, the check fails and ends sessions that depend on it; later the registration ends, too.
        var session = await consul.PutAsync("session/create", new JsonObject { ["Checks"] = new JsonArray("serfHealth", "service:ipfs-cluster-peer1-tracker"), ["LockDelay"] = "0s" });
        var path = $"session/info/{session!["ID"]}";
        await consul.WatchAsync(path, static sessions => sessions.Count == 1, limit);
        await services.KillAsync(ServiceName.Tracker);
        await consul.WatchAsync(path, static sessions => sessions.Count == 0, limit);
        await consul.WatchAsync("health/service/ipfs-cluster-tracker", static instances => instances.Count == 0, TimeSpan.FromMinutes(3));
        services.Start(ServiceName.Tracker);
        await PinAsync(peer, services);

        await services.StopAllAsync();
        await consul.WatchAsync("health/state/any", static checks => checks.Count == 1, limit);
    }

    [Fact]
    public async Task Services_find_each_other_after_the_agent_restarted_with_or_without_its_data()
    {
        await using var consul = await ConsulServer.StartAsync();
        await using var ipfs = await IpfsDaemon.StartAsync();
        await using var peer = await InitialiseAsync(ipfs, consul);
        await using var services = new SeparateServices(peer);
        services.StartAll();
        await PinAsync(peer, services);
        foreach (var withData in new[] { true, false })
        {
            // Services that are connected need no agent.
            await consul.KillAsync();
            await PinAsync(peer, services);

            // One that starts meanwhile registers when the agent is back.
            await services.KillAsync(ServiceName.Tracker);
            services.Start(ServiceName.Tracker);
            await consul.RestartAsync(withData);
            await AllPassAsync(consul);
            await PinAsync(peer, services);
            await services.KillAsync(ServiceName.Gateway);
            services.Start(ServiceName.Gateway);
            await PinAsync(peer, services);
        }
    }

    [Fact]
    public async Task Services_use_a_token_where_Consul_denies_everything_else()
    {
        await using var consul = await ConsulServer.StartWithTokensAsync();
        await using var ipfs = await IpfsDaemon.StartAsync();
        await using var peer = await InitialiseAsync(ipfs, consul);
        using var ports = PortReservation.Take();
        await using (var services = new SeparateServices(peer) { FirstPort = ports.First })
        {
            services.StartAll();
            await AllPassAsync(consul);
            // Consul tells the others where each of them listens.
            await consul.WatchAsync(
                "health/service/ipfs-cluster-tracker", instances => instances.Single()!["Service"]!["Port"]!.GetValue<int>() == services.Port(ServiceName.Tracker), limit);
            await PinAsync(peer, services);
        }

        peer.Variables.Remove("CONSUL_HTTP_TOKEN");
        await using var refused = new SeparateServices(peer);
        refused.Start(ServiceName.Monitor);
        await Eventually.HoldsAsync(limit, () => Task.FromResult(refused.Log.Contains("Permission denied", StringComparison.Ordinal) ? null : "no reason in the log"), () => refused.Log);
    }

    [Fact]
    public async Task A_peer_uses_its_certificate_where_Consul_speaks_TLS_only()
    {
        await using var consul = await ConsulServer.StartWithTlsAsync();
        await using var ipfs = await IpfsDaemon.StartAsync();
        await using var peer = await InitialiseAsync(ipfs, consul);

        // The services speak mutual TLS to each other, with another certificate.
        var (code, output) = await PublishedPrograms.RunAsync(Path.Combine(RepositoryPaths.Programs, "ipfs-cluster-service"), ["--config", peer.Folder, "secure-services"]);
        Assert.True(code == 0, output);
        foreach (var variable in output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(static line => line.Split('=', 2)))
            peer.Variables[variable[0]] = variable[1];
        await peer.StartDaemonAsync();
        await AllPassAsync(consul);
        await PinAsync(peer, null);
    }

    private static async Task<PeerProcess> InitialiseAsync(IpfsDaemon ipfs, ConsulServer consul)
    {
        var peer = await ClusterBuilder.DefaultPeers().CreatePeerAsync(ipfs.ApiMultiaddress);
        ServiceToken.WriteRandom(new(peer.Folder));
        foreach (var (name, value) in consul.Variables)
            peer.Variables[name] = value;
        return peer;
    }

    private static Task AllPassAsync(ConsulServer consul) => consul.WatchAsync(
        "health/state/passing",
        static checks => ServiceName.All.All(service => checks.Any(check => check!["CheckID"]!.GetValue<string>() == $"service:ipfs-cluster-peer1-{service}")),
        limit);

    /// <summary>Pins a new CID as soon as the peer accepts it, and waits until it is pinned.</summary>
    private static async Task PinAsync(PeerProcess peer, SeparateServices? services)
    {
        var cid = InlineCids.Create(94, Interlocked.Increment(ref _pins));
        string Log() => services?.Log ?? peer.Log;
        await Eventually.HoldsAsync(
            limit,
            async () =>
            {
                using var answer = await peer.Http.PostAsync(new Uri($"pins/{cid}", UriKind.Relative), null);
                return answer.IsSuccessStatusCode ? null : await answer.Content.ReadAsStringAsync();
            },
            Log);
        await Eventually.HoldsAsync(limit, async () => (await peer.StatusAsync(cid))[peer.Id] is "pinned" ? null : $"{cid} is not pinned", Log);
    }
}
