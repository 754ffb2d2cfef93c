using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Modest;
using Cluster.EndToEnd.Tests.Setup;
using Libp2p.Tests.Networks;

namespace Cluster.EndToEnd.Tests.Guides;

/// <summary>Four empty machines on which a reader follows one guide.</summary>
internal sealed partial class GuideFixture(Network network, List<ModestMachine> limits, List<SlowCable> cables) : IAsyncDisposable
{
    private const string Daemon = "ipfs-cluster-service daemon --init --with-ipfs";
    private static readonly string[] Names = ["one", "two", "three", "four"];

    private readonly Dictionary<string, MachineFixture> _machines = Names.Index().ToDictionary(
        static name => name.Item,
        name => new MachineFixture(network, name.Item, PublishedPrograms.Out, limits.ElementAtOrDefault(name.Index)));

    private readonly HashSet<string> _running = [];
    private (string Machine, SlowCable Cable)? _router;
    private string _finalVerdict = "Healthy|Warning";

    public GuideTranscript Transcript { get; } = new();

    /// <summary>The consensus mode of the cluster that a guide begins with.</summary>
    public string Mode { get; set; } = "crdt";

    /// <summary>The number of processes that the kernel has killed for lack of memory.</summary>
    public int MemoryKills => limits.Sum(static machine => machine.MemoryKills);

    /// <param name="profile">The limits of the first machines.</param>
    public static async Task<GuideFixture> CreateAsync(params MachineLimits[] profile)
    {
        var network = await MachineFixture.CreateNetworkAsync(Names);

        // Machines in different places do not find each other by multicast.
        await network.ChangeAsync($"for m in {string.Join(' ', Names)}; do ip -n $p$m link set eth0 multicast off; done");
        var machines = new List<ModestMachine>();
        var cables = new List<SlowCable>();
        (string, SlowCable)? router = null;
        foreach (var (name, machine) in Names.Zip(profile))
        {
            machines.Add(await ModestMachine.CreateAsync(machine));
            if (machine.Link is not { } link)
                continue;
            if (link.HasRouter)
                await HomeRouter.InsertAsync(network, name);
            if (await SlowCable.TryInsertAsync(network, link.HasRouter ? HomeRouter.Name : name, link) is not { } cable)
                continue;
            cables.Add(cable);
            router = link.HasRouter ? (name, cable) : router;
        }

        return new GuideFixture(network, machines, cables) { _router = router };
    }

    public Task TakeAsync(Guide.Step step) => step switch
    {
        Guide.Command command => TypeAsync(command),
        Guide.Settings settings => ConfigureAsync(settings),
        Guide.SavedFile file => RunAsync(file.Machine, file.Script),
        Guide.Instruction { Verb: "system" } system => CreateSystemAsync(system.Arguments),
        Guide.Instruction { Verb: "serve" } serve => ServeHomeAsync(serve.Arguments),
        Guide.Instruction { Verb: "kubo" } kubo when kubo.Arguments.Split(' ') is [var name, var member] => StartKuboAsync(name, member),
        Guide.Instruction { Verb: "fails" } => Task.CompletedTask,
        Guide.Instruction { Verb: "cluster" } cluster => StartClusterAsync(cluster.Arguments.Split(' ')),
        Guide.Instruction { Verb: "start" } start => StartAsync(start.Arguments, Daemon),
        Guide.Instruction { Verb: "stop" } stop => StopAsync(stop.Arguments),
        Guide.Instruction { Verb: "removed" } removed => WaitForEndAsync(removed.Arguments),
        Guide.Instruction { Verb: "destroy" } destroy => DestroyAsync(destroy.Arguments),
        Guide.Instruction { Verb: "ends" } ends => Task.FromResult(_finalVerdict = ends.Arguments),
        Guide.Instruction { Verb: "run" } run when run.Arguments.Split(' ', 2) is [var name, var command] => RunAsync(name, command),
        Guide.Instruction { Verb: "wait" } wait when wait.Arguments.Split(' ', 2) is [var name, var command] =>
            _machines[name].ObserveAsync(InShell(name, command), static _ => true),
        _ => throw new InvalidOperationException($"The guide has a step that the test does not know: {step}"),
    };

    /// <summary>Waits until <c>health</c> on the first running peer has the verdict that the reader expects after the last step.</summary>
    public Task CheckHealthAsync() => Names.FirstOrDefault(_running.Contains) is { } name
        ? _machines[name].ObserveAsync(
            InShell(name, "ipfs-cluster-ctl health summary 2>&1 || true"),
            output => Regex.IsMatch(output, $"^({_finalVerdict})[:,]", RegexOptions.Multiline))
        : Task.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (var machine in _servers.Concat(_machines.Values))
            await machine.DisposeAsync();
        foreach (var system in _systems.Values)
            await system.DisposeAsync();
        foreach (var cable in cables)
            await cable.DisposeAsync();
        await network.DisposeAsync();
        foreach (var machine in limits)
            await machine.DisposeAsync();
    }

    [GeneratedRegex(@"ipfs-cluster-service daemon|ipfs-cluster-follow \S+ run")]
    private static partial Regex PeerStart();

    [GeneratedRegex(@"ipfs-cluster-service --config \S+ daemon")]
    private static partial Regex FurtherPeerStart();

    private string InShell(string name, string command)
    {
        var script = Guide.KeepVariables("~/.variables", $"stty cols 140; {command}");
        return _systems.TryGetValue(name, out var system) ? system.Enter(script) : script;
    }

    private Task<string> RunAsync(string name, string command) => _machines[name].RunAsync(InShell(name, command));

    private async Task TypeAsync(Guide.Command command)
    {
        var machine = _machines[command.Machine];
        var text = Transcript.Complete(command);
        var exitCode = 0;
        var output = "";
        if (PeerStart().IsMatch(text))
        {
            await StartAsync(command.Machine, text);
            output = machine.Log;
        }
        else if (FurtherPeerStart().IsMatch(text))
        {
            var further = AddServer(command.Machine);
            await further.StartAsync(text.Replace("~/", machine.Home + "/"));
            output = further.Log;
        }
        else
        {
            (exitCode, output) = await machine.TypeAsync(InShell(command.Machine, text));
        }

        Transcript.Add(command, exitCode, output.Replace(machine.Home, "/home/you"));
    }

    private async Task StartClusterAsync(string[] names)
    {
        await StartAsync(names[0], $"{Daemon} --ipfs-network private{(Mode == "raft" ? " --consensus raft" : "")}");
        foreach (var name in names[1..])
        {
            var invite = await _machines[names[0]].RunAsync("ipfs-cluster-service invite 2>/dev/null");
            await StartAsync(name, invite.Trim());
        }

        await WaitForPeersAsync();
    }

    private async Task ConfigureAsync(Guide.Settings settings)
    {
        foreach (var name in settings.Machines)
        {
            await StopAsync(name);
            var file = Path.Combine(_machines[name].Home, ".ipfs-cluster", "service.json");
            var configuration = JsonNode.Parse(await File.ReadAllTextAsync(file))!.AsObject();
            Merge(configuration, JsonNode.Parse(settings.Json)!.AsObject());
            await File.WriteAllTextAsync(file, configuration.ToJsonString());
            await StartAsync(name, Daemon);
        }

        if (_running.Count > 1)
            await WaitForPeersAsync();

        static void Merge(JsonObject target, JsonObject addition)
        {
            foreach (var (key, value) in addition)
            {
                if (target[key] is JsonObject section && value is JsonObject values)
                    Merge(section, values);
                else
                    target[key] = value?.DeepClone();
            }
        }
    }

    /// <summary>Waits until every peer can allocate pins to all others. A reader types more slowly than that takes.</summary>
    private async Task WaitForPeersAsync()
    {
        foreach (var name in _running)
        {
            await _machines[name].ObserveAsync(
                "ipfs-cluster-ctl health metrics freespace | grep -c freespace", count => count.Trim() == $"{_running.Count}");
        }
    }

    private async Task StartAsync(string name, string command)
    {
        Assert.True(_running.Add(name), $"the peer on {name} is running already");

        // Of the reader's variables, a peer gets only the settings of its Kubo.
        const string settings = "$([ ! -e ~/.variables ] || bash -c '. ~/.variables; env' | grep ^CLUSTER_KUBO_)";
        await _machines[name].StartAsync($"{settings} {command}");
    }

    /// <summary>A machine dies at the worst moment: just after the router has got a new address, and while its queue is full.</summary>
    private async Task DestroyAsync(string name)
    {
        if (_router is { Machine: var hidden, Cable: var cable })
        {
            await HomeRouter.RestartAsync(network);
            var command = $"ss -Htn state established '( sport = :9096 and dst {HomeRouter.NewAddress} )' | wc -l";
            foreach (var other in _running.Where(other => other != hidden))
                await _machines[other].ObserveAsync(command, static count => count.Trim() != "0");
            await WaitForPeersAsync();
            await cable.FillQueueAsync();
        }

        _running.Remove(name);
        await _machines[name].DisposeAsync();
    }

    private async Task WaitForEndAsync(string name)
    {
        _running.Remove(name);
        Assert.Equal(0, await _machines[name].WaitForExitAsync());
    }

    private async Task StopAsync(string name)
    {
        _running.Remove(name);
        Assert.Equal(0, await _machines[name].SignalAsync("INT"));
    }
}
