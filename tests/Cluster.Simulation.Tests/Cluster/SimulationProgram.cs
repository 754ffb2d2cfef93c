using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>
/// Runs seeds of the simulated cluster. It is a process of its own because it needs the whole thread pool (see <see cref="Scheduler"/>).
/// The arguments are the first seed and the number of seeds. With one seed alone it prints the whole history and the logs of the peers.
/// With the name of a <see cref="BrokenFeature"/> it ends at the first seed that fails. The arguments <c>traffic PEERS</c> run the
/// <see cref="TrafficScenario"/> instead, and a further <c>mesh</c> runs it with the gossip of v1.1.6.
/// </summary>
internal static class SimulationProgram
{
    public static int Main(string[] args)
    {
        if (args is ["traffic", var size, .. var rest] && rest is [] or ["mesh"] && byte.TryParse(size, out var peers) && peers > 3)
        {
            Scheduler.UseOneThread();
            Task.Run(() => MeasureTrafficAsync(peers, isDirect: rest is [])).GetAwaiter().GetResult();
            return 0;
        }

        var broken = Array.Find(Enum.GetValues<BrokenFeature>(), feature => args.Contains(feature.ToString()));
        int[] numbers =
        [
            .. args.Where(text => text != broken.ToString())
                .Select(text => int.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : 0),
        ];
        if (numbers is not ([> 0] or [> 0, > 0]))
        {
            Console.Error.WriteLine("usage: dotnet Cluster.Simulation.Tests.dll SEED [COUNT] [BROKEN-FEATURE] | traffic PEERS [mesh]");
            return 2;
        }

        Scheduler.UseOneThread();
        var count = numbers is [_, var given] ? given : 1;
        var trace = numbers.Length == 1 ? Console.Out : null;
        return Task.Run(() => RunAsync(numbers[0], count, broken, trace)).GetAwaiter().GetResult();
    }

    private static async Task<int> RunAsync(int first, int count, BrokenFeature broken, TextWriter? trace)
    {
        var (tally, failures) = (new SortedDictionary<string, int>(StringComparer.Ordinal), 0);
        foreach (var seed in Enumerable.Range(first, count))
        {
            var cluster = await RunAsync(seed, broken, trace);
            foreach (var (kind, times) in cluster.Tally)
                tally[kind] = tally.GetValueOrDefault(kind) + times;
            var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', cluster.History))))[..12];
            Console.WriteLine(
                $"ran {seed}: {cluster.Scheduler.Now.TotalSeconds:0} s, {cluster.Scheduler.EventCount} events, history {digest}");
            if (cluster.Failure is null)
                continue;
            failures++;
            Console.WriteLine($"seed {seed}: {cluster.Failure}");
            Console.WriteLine($"replay: dotnet {typeof(SimulationProgram).Assembly.Location} {seed} {broken}\n");
            if (broken != BrokenFeature.None)
                break;
        }

        foreach (var (kind, times) in tally)
            Console.WriteLine($"counted {kind}: {times}");
        return failures == 0 ? 0 : 1;
    }

    private static Task<SimCluster> RunAsync(int seed, BrokenFeature broken, TextWriter? trace) => RunAsync(
        folder => new SimCluster(seed, folder, trace) { BrokenFeature = broken }, cluster => new ClusterScenario(cluster).RunAsync());

    private static Task<SimCluster> MeasureTrafficAsync(int peers, bool isDirect)
    {
        var gossip = isDirect ? TrafficMeter.DefaultOptions : TrafficMeter.DefaultOptions with { MaxDirectPeers = 0 };
        return RunAsync(
            folder => new SimCluster(1, folder, null, TrafficScenario.CreateSettings(peers)),
            cluster => new TrafficScenario(cluster, gossip, Console.Out).RunAsync());
    }

    private static async Task<SimCluster> RunAsync(Func<string, SimCluster> create, Func<SimCluster, Task> play)
    {
        // The databases sync each write, which costs nothing in memory.
        var parent = Directory.Exists("/dev/shm") ? "/dev/shm" : Path.GetTempPath();
        var folder = Directory.CreateDirectory(Path.Combine(parent, $"cluster-simulation-{Guid.NewGuid():N}"));
        try
        {
            using var cluster = create(folder.FullName);
            await play(cluster);
            return cluster;
        }
        finally
        {
            // What the disposal has started must not run into the next seed.
            await Scheduler.DrainAsync();
            folder.Delete(recursive: true);
        }
    }
}
