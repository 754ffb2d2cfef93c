using Cluster.EndToEnd.Tests.Setup;

namespace Cluster.EndToEnd.Tests.Guides;

/// <summary>Sets up the system, the web server and the IPFS daemon that some guides expect their reader to have.</summary>
internal sealed partial class GuideFixture
{
    private const string WebServer = """
        const file = request => process.argv[1] + '/' + path.basename(request.url);
        http.createServer((request, response) => fs.createReadStream(file(request)).pipe(response))
          .listen(8000, () => console.log('listening'));
        """;

    private readonly Dictionary<string, PrivateSystem> _systems = [];
    private readonly List<MachineFixture> _servers = [];

    private async Task CreateSystemAsync(string name) => _systems[name] = await PrivateSystem.StartAsync(network.CommandOn(name));

    private Task ServeHomeAsync(string name) =>
        AddServer(name).StartAsync($"node -e \"{WebServer}\" {_machines[name].Home}", "listening");

    /// <summary>Starts a Kubo without a peer. It knows only the Kubo of a member, which stands for the public IPFS network.</summary>
    private async Task StartKuboAsync(string name, string member)
    {
        var repository = Path.Combine(_machines[member].Home, ".ipfs-cluster", "ipfs");
        var id = await _machines[member].RunAsync($"IPFS_PATH={repository} ipfs id -f '<id>' | cat");
        var address = $"/ip4/10.7.0.{Array.IndexOf(Names, member) + 1}/tcp/4001/p2p/{id.Trim()}";
        var kubo = AddServer(name);
        await kubo.RunAsync($$"""
            ipfs init --profile=test,autoconf-off
            cp {{repository}}/swarm.key .ipfs/
            ipfs config --json Addresses '{"API": "/ip4/127.0.0.1/tcp/5001", "Swarm": ["/ip4/0.0.0.0/tcp/4001"]}'
            """);
        await kubo.StartAsync("IPFS_TELEMETRY=off ipfs daemon --routing=none", "Daemon is ready");
        await kubo.RunAsync($"ipfs swarm peering add {address} && ipfs swarm connect {address}");
    }

    /// <summary>Returns another account on a machine, for a program that runs beside the reader's.</summary>
    private MachineFixture AddServer(string name)
    {
        _servers.Add(new MachineFixture(network, name, PublishedPrograms.Out));
        return _servers[^1];
    }
}
