using System.Globalization;
using Cluster.EndToEnd.Tests.Setup;
using Libp2p.Tests.Networks;
using static System.FormattableString;

namespace Cluster.EndToEnd.Tests.Months;

/// <summary>
/// Three real peers, each in a network of its own, whose wall and monotonic clocks leap together. The clocks of their Kubos do not, because
/// Go reads the time without libc.
/// </summary>
internal sealed class LeapingCluster : IAsyncDisposable
{
    /// <summary>Shorter than the default, so that a copy which a drain has hashed is due again within the month.</summary>
    public const int ScrubDays = 14;

    private const string Daemon = "ipfs-cluster-service daemon --init --with-ipfs";

    // The router resets the connections that it cuts, so that the test need not wait for their timeouts.
    private const string Layout = """
        machine internet; ip netns exec ${p}internet sysctl -qw net.ipv4.ip_forward=1
        n=0; for m in one two three; do
          n=$((n + 1)); machine $m; switch lan$n; cable $m 10.$n.0.2/24 lan$n eth0; cable internet 10.$n.0.1/24 lan$n $m
          gateway $m 10.$n.0.1
        done
        ip netns exec ${p}internet nft 'table ip links {
          set down { type ifname; }
          chain pass { type filter hook forward priority 0
            iifname @down meta l4proto tcp reject with tcp reset; oifname @down meta l4proto tcp reject with tcp reset
            iifname @down drop; oifname @down drop; }; }'
        """;

    private static readonly string[] Names = ["one", "two", "three"];

    private readonly Network _network;
    private readonly Dictionary<string, MachineFixture> _machines;
    private readonly Dictionary<string, string> _commands = [];
    private readonly string _folder = Directory.CreateTempSubdirectory("month-").FullName;
    private TimeSpan _offset;

    private LeapingCluster(Network network)
    {
        _network = network;
        _machines = Names.ToDictionary(static name => name, name => new MachineFixture(network, name, PublishedPrograms.Out));
    }

    /// <summary>The time that the peers see.</summary>
    public DateTimeOffset Now => DateTimeOffset.UtcNow + _offset;

    private string ClockPath => Path.Combine(_folder, "clock");

    public MachineFixture this[string name] => _machines[name];

    public static async Task<LeapingCluster> CreateAsync() => new(await Network.CreateAsync(Layout));

    /// <summary>Starts <c>one</c> as the founder. The others keep its invite for all their starts, as a unit does.</summary>
    public async Task FoundAsync()
    {
        Leap(TimeSpan.Zero);
        _commands["one"] = Daemon + " --ipfs-network private";
        await StartAsync("one");
        _commands["two"] = _commands["three"] = (await this["one"].RunAsync("ipfs-cluster-service invite 2>/dev/null")).Trim();
        await Task.WhenAll(StartAsync("two"), StartAsync("three"));
    }

    public Task StartAsync(string name)
    {
        var library = Directory.GetDirectories("/usr/lib").Select(static path => $"{path}/faketime/libfaketimeMT.so.1")
            .FirstOrDefault(File.Exists);
        Assert.True(library is not null, "This test needs the Debian package libfaketime.");

        // Without the forced fix, the timed waits of .NET never end.
        return this[name].StartAsync(
            $"LD_PRELOAD={library} FAKETIME_TIMESTAMP_FILE={ClockPath} FAKETIME_NO_CACHE=1 FAKETIME_DONT_FAKE_MONOTONIC=0 "
            + Invariant($"FAKETIME_FORCE_MONOTONIC_FIX=1 CLUSTER_MONITORPINGINTERVAL=5s CLUSTER_REPLICAS_SCRUBINTERVAL={ScrubDays * 24}h ")
            + _commands[name]);
    }

    /// <summary>Moves all clocks ahead. A process notices that when its next timer is due.</summary>
    public void Leap(TimeSpan span)
    {
        _offset += span;
        File.WriteAllText(ClockPath + ".new", Invariant($"+{(long)_offset.TotalSeconds}\n"));
        File.Move(ClockPath + ".new", ClockPath, overwrite: true);
    }

    /// <summary>Waits until exactly these peers have present pings and free space of each other.</summary>
    public async Task MeetAsync(params string[] names)
    {
        var now = Invariant($"{Now.ToUnixTimeSeconds()}e9");
        foreach (var name in names)
        {
            await WaitAsync(
                name,
                "curl -s -m 5 127.0.0.1:9094/monitor/metrics/ping 127.0.0.1:9094/monitor/metrics/freespace "
                + Invariant($"| jq -se 'add | map(select(.expire > {now})) | length | ., . == {2 * names.Length}'"));
        }
    }

    /// <summary>Repeats a command until it succeeds.</summary>
    public Task WaitAsync(string name, string command) =>
        this[name].ObserveAsync($"{command} || {{ sleep 0.5; false; }}", static _ => true);

    public async Task<long> ReadNumberAsync(string name, string command) =>
        long.Parse((await this[name].RunAsync(command)).Trim(), CultureInfo.InvariantCulture);

    public Task SetLinkAsync(string name, bool isUp) =>
        _network.ChangeAsync($"ip netns exec ${{p}}internet nft {(isUp ? "delete" : "add")} element ip links down '{{ {name} }}'");

    /// <summary>Freezes all processes of a machine, or lets them go on.</summary>
    public Task SetAwakeAsync(string name, bool isAwake) =>
        _network.ChangeAsync($"kill -{(isAwake ? "CONT" : "STOP")} $(ip netns pids ${{p}}{name})");

    /// <summary>Gives a machine another address. Nothing answers at the old one.</summary>
    public Task RenumberAsync(string name, int host)
    {
        var subnet = Invariant($"10.{Array.IndexOf(Names, name) + 1}.0");
        return _network.ChangeAsync(Invariant(
            $"ip -n ${{p}}{name} addr flush dev eth0; ip -n ${{p}}{name} addr add {subnet}.{host}/24 dev eth0; gateway {name} {subnet}.1"));
    }

    /// <summary>Saves the logs of the last starts in <c>.test/month</c>, and ends all machines.</summary>
    public async ValueTask DisposeAsync()
    {
        var logs = Directory.CreateDirectory(Path.Combine(RepositoryPaths.Root, ".test", "month")).FullName;
        foreach (var (name, machine) in _machines)
        {
            await File.WriteAllTextAsync(Path.Combine(logs, name + ".log"), machine.Log);
            await machine.DisposeAsync();
        }

        await _network.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }
}
