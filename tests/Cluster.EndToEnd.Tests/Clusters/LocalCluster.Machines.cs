using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Modest;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Clusters;

/// <summary>Puts peers and their IPFS daemons on the machines of <see cref="ClusterBuilder.WithMachines"/>.</summary>
public sealed partial class LocalCluster
{
    private readonly List<LimitedMachine> _machines = [];
    private readonly ConcurrentDictionary<IpfsDaemon, string> _daemonDoors = new();
    private readonly ConcurrentQueue<string> _repositories = new();

    /// <summary>The number of processes that the kernel has killed for lack of memory.</summary>
    public int MemoryKills => _machines.Sum(static limited => limited.Machine.MemoryKills);

    private async Task CreateMachinesAsync()
    {
        foreach (var limits in _builder.Machines)
            _machines.Add(new(await ModestMachine.CreateAsync(limits), limits.Link is { } link ? new SlowLink(link) : null));
    }

    private LimitedMachine? GetMachine(int number) => _machines.ElementAtOrDefault(number - 1);

    /// <summary>Starts a Kubo that announces only a port of the proxy, so that Bitswap shares the link with its peer.</summary>
    private async Task<IpfsDaemon> StartOnMachineAsync(int number, IpfsDaemonOptions options)
    {
        var (limited, proxied) = (GetMachine(number), new ProxiedDaemon());
        var door = _network.AddDoor(proxied, limited?.Link);
        options = options with { Implementation = IpfsImplementation.Kubo, ConfigureKubo = Configure + options.ConfigureKubo };
        if (limited is { Machine: var machine })
        {
            options = options with { Repository = machine.CreateFolder("ipfs-"), Launcher = machine.Launcher };
            _repositories.Enqueue(options.Repository);
        }

        var daemon = await IpfsDaemon.StartAsync(options);
        (proxied.Daemon, _daemonDoors[daemon]) = (daemon, $"{door}/p2p/{daemon.Id}");
        return daemon;

        void Configure(JsonNode json)
        {
            json["Addresses"]!["Announce"] = new JsonArray(door);

            // A disk is slow only for a Kubo that syncs its blocks, as that of --with-ipfs does.
            if (limited?.Machine.Limits.WritesPerSecond is null)
                return;
            var blocks = json["Datastore"]!["Spec"]!["mounts"]![0]!;
            (blocks["child"] ?? blocks)["sync"] = true;
        }
    }

    private string GetSwarmAddress(IpfsDaemon daemon) => _daemonDoors.GetValueOrDefault(daemon) ?? daemon.SwarmAddresses[0];

    private async Task RemoveMachinesAsync()
    {
        foreach (var repository in _repositories)
            Directory.Delete(repository, recursive: true);
        foreach (var limited in _machines)
            await limited.Machine.DisposeAsync();
    }

    private sealed record LimitedMachine(ModestMachine Machine, SlowLink? Link);

    private sealed class ProxiedDaemon : IProxiedPeer
    {
        public IpfsDaemon? Daemon { get; set; }

        public int SwarmPort => int.Parse(Daemon!.SwarmAddresses[0].Split('/')[4], CultureInfo.InvariantCulture);

        public int? NetworkProcess => Daemon is { IsRunning: true } daemon ? daemon.ProcessId : null;
    }
}
