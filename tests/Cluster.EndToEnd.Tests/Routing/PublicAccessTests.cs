using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Setup;
using Libp2p.Tests.Networks;

namespace Cluster.EndToEnd.Tests.Routing;

/// <summary>
/// Four Kubos form a DHT, and two peers join it. Kubo takes only routable addresses for the public network, so the machines have such
/// addresses, on a switch that leads nowhere else. No Kubo has a setting that names a real host.
/// </summary>
public sealed partial class PublicAccessTests : IAsyncLifetime
{
    private const string Daemon = "ipfs-cluster-service daemon --init --with-ipfs";
    private const string Ctl = "ipfs-cluster-ctl";
    private const string Doctor = "ipfs-cluster-service doctor | grep -e '.public.' -e 'Can others'";
    private const string Repository = ".ipfs-cluster/ipfs";
    private const string Ipfs = $"IPFS_TELEMETRY=off IPFS_PATH={Repository} ipfs";

    private static readonly string[] Names = ["dht1", "dht2", "dht3", "dht4", "open", "walled"];

    private readonly List<MachineFixture> _machines = [];
    private readonly JsonArray _bootstrap = [];
    private Network? _network;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _machines)
            await machine.DisposeAsync();
        if (_network is not null)
            await _network.DisposeAsync();
    }

    [MachineFact]
    [Trait("Category", "Long")]
    public async Task A_holder_behind_a_firewall_is_named_and_an_open_one_serves_a_stranger()
    {
        _network = await Network.CreateAsync(
            "switch net\n" + string.Concat(Names.Select((name, i) => $"machine {name}; cable {name} 45.{i + 1}.0.1/8 net eth0\n")));
        foreach (var name in Names[..4])
            await (await CreateMachineAsync(name, isServer: true)).StartAsync($"{Ipfs} daemon", "Daemon is ready");
        var open = await CreateMachineAsync("open", isServer: false);
        var walled = await CreateMachineAsync("walled", isServer: false);
        await walled.RunAsync(
            "nft 'table inet wall { chain in { type filter hook input priority 0; iifname eth0 th dport 4001 ct state new reject; }; }'");
        await open.StartAsync(Daemon);
        await walled.StartAsync((await open.RunAsync("ipfs-cluster-service invite 2>/dev/null")).Trim());
        await open.ObserveAsync($"{Ctl} --enc json health metrics freespace", static text => text.Split("\"peer\"").Length == 3);
        var shared = await AddAsync(open, "shared", "");
        var hidden = await AddAsync(open, "hidden", "--replication-min 1 --replication-max 1 --allocations walled");

        await open.ObserveAsync(
            $"! {Ctl} health public",
            static text => text.Contains("reached Kubo at /ip4/45.5.0.1/tcp/4001") && text.Contains("Other nodes cannot connect to Kubo"));
        var all = await open.RunAsync($"{Ctl} health public", exitCode: 1);
        Assert.Contains("Partly: others are known to reach only 1 of 2 peers.", all);
        Assert.Contains("cure:  Open Kubo's swarm port", all);

        // The servers of so small a DHT test no UDP address, so the open holder gets no plain yes.
        Assert.Contains("No node has confirmed that browsers can dial /ip4/45.5.0.1/udp/4001/webrtc-direct.", all);

        var isOld = Version.Parse((await open.RunAsync("ipfs version -n")).Trim().Split('-')[0]) < new Version(0, 43);
        Assert.Contains(
            isOld ? "No peer searched for the CID" : "A search for the CID from another peer finds it",
            await open.RunAsync($"{Ctl} health public {shared}", exitCode: 1));
        await open.ObserveAsync($"! {Ctl} health public --force-search {shared}", static text => text.Contains("IPFS nodes can fetch"));
        Assert.Contains("No: others cannot", await open.RunAsync($"{Ctl} health public --force-search {hidden}", exitCode: 1));
        Assert.Contains("shared", await _machines[0].RunAsync($"{Ipfs} --timeout 60s cat {shared}"));

        Assert.Contains("Can others fetch? Partly", await open.RunAsync(Doctor));
        var doctor = await walled.RunAsync(Doctor);
        Assert.Contains("note [public] Other nodes cannot connect to Kubo.", doctor);
        Assert.Contains("Can others fetch? No", doctor);
    }

    private static async Task<string> AddAsync(MachineFixture machine, string text, string options) =>
        Cid().Match(await machine.RunAsync($"echo {text} >file; {Ctl} add --wait -Q {options} file")).Value;

    [GeneratedRegex("Qm\\w{44}")]
    private static partial Regex Cid();

    /// <summary>Creates a machine with a repository whose only bootstrap nodes are the servers that were created before it.</summary>
    private async Task<MachineFixture> CreateMachineAsync(string name, bool isServer)
    {
        var machine = new MachineFixture(_network!, name, PublishedPrograms.Out);
        _machines.Add(machine);
        await machine.RunAsync($"mkdir -m 700 .ipfs-cluster; {Ipfs} init --profile=test");
        var path = Path.Combine(machine.Home, Repository, "config");
        var json = JsonNode.Parse(await File.ReadAllTextAsync(path))!;
        json["Addresses"]!["Swarm"] = new JsonArray("/ip4/0.0.0.0/tcp/4001", "/ip4/0.0.0.0/udp/4001/webrtc-direct");
        json["Bootstrap"] = _bootstrap.DeepClone();
        json["Routing"] = new JsonObject { ["Type"] = isServer ? "dhtserver" : "dht", ["DelegatedRouters"] = new JsonArray() };
        json["Plugins"] = JsonNode.Parse("""{"Plugins": {"telemetry": {"Disabled": true}}}""");
        await File.WriteAllTextAsync(path, json.ToJsonString());
        if (isServer)
            _bootstrap.Add((JsonNode)$"/ip4/45.{_machines.Count}.0.1/tcp/4001/p2p/{json["Identity"]!["PeerID"]}");
        return machine;
    }
}
