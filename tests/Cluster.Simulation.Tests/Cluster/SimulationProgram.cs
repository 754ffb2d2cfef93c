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
    /// <summary>A fault that fails most seeds must not make the run many times as long.</summary>
    private const int MaxShrunkSeeds = 3;

    public static int Main(string[] args)
    {
        if (TestRunner.IsCalledWith(args))
            return TestRunner.Run(args);

        var broken = BrokenFeature.None;
        if (args is ["scripts"] or ["scripts", "trace"] || (args is ["scripts", var name] && Enum.TryParse(name, out broken)))
        {
            Scheduler.UseOneThread();
            return Task.Run(() => PlayScriptsAsync(Enum.GetValues<Script>(), args is [_, "trace"] ? Console.Out : null, broken))
                .GetAwaiter().GetResult();
        }

        if (args is ["script", var names, .. var flags]
            && (flags is [] or ["trace"] || (flags is [var feature] && Enum.TryParse(feature, out broken))))
        {
            Scheduler.UseOneThread();
            var scripts = Array.ConvertAll(names.Split(','), Enum.Parse<Script>);
            return Task.Run(() => PlayScriptsAsync(scripts, flags is ["trace"] ? Console.Out : null, broken)).GetAwaiter().GetResult();
        }

        if (args is ["traffic", var size, .. var rest] && rest is [] or ["mesh"] && byte.TryParse(size, out var peers) && peers > 3)
        {
            Scheduler.UseOneThread();
            Task.Run(() => MeasureTrafficAsync(peers, isDirect: rest is [])).GetAwaiter().GetResult();
            return 0;
        }

        if (args is ["folders" or "names", .. var seeds] && SeedOptions.ParseAll(seeds) is [var selected])
        {
            Scheduler.UseOneThread();
            return Task.Run(() => PlaySeedsAsync(selected, args[0] == "names" ? GiveNamesAsync : ChangeFoldersAsync))
                .GetAwaiter().GetResult();
        }

        if (args is ["regions", .. var range] && SeedOptions.ParseAll(range) is [var ranged])
        {
            Scheduler.UseOneThread();
            return Task.Run(() => PlaySeedsAsync(ranged, StrikeRegionsAsync)).GetAwaiter().GetResult();
        }

        var runs = SeedOptions.ParseAll(args);
        if (runs is null)
        {
            Console.Error.WriteLine(
                $"usage: dotnet Cluster.Simulation.Tests.dll {SeedOptions.Usage} | traffic PEERS [mesh] | scripts [trace|FEATURE]"
                + " | script NAME[,NAME] [trace|FEATURE] | folders SEED [COUNT] | names SEED [COUNT] [FEATURE [until=TEXT]]"
                + " | regions SEED [COUNT]");
            return 2;
        }

        Scheduler.UseOneThread();
        return runs.Max(options => Task.Run(() => RunAsync(options)).GetAwaiter().GetResult());
    }

    private static async Task<int> RunAsync(SeedOptions options)
    {
        var totals = new RunTotals();
        var failures = 0;
        foreach (var seed in options.Seeds)
        {
            var cluster = await RunAsync(seed, options);
            totals.Add(cluster);
            var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', cluster.History))))[..12];
            Console.WriteLine(
                $"ran {seed}: {cluster.Scheduler.Now.TotalSeconds:0} s, {cluster.Scheduler.EventCount} events, history {digest}");
            if (cluster.Failure is null)
                continue;
            failures++;
            await ReportAsync(cluster, options with { Shrinks = options.Shrinks && failures <= MaxShrunkSeeds });
            if (options.EndsWith(cluster.Failure))
                break;
        }

        totals.Print();
        return failures == 0 ? 0 : 1;
    }

    private static async Task ReportAsync(SimCluster failed, SeedOptions options)
    {
        var shortest = failed;
        if (options.Shrinks)
            await Shrinker.ShrinkAsync([.. failed.StartedSteps], FailsAlikeAsync);
        var steps = shortest.SelectedSteps is { } selected ? $" steps={string.Join(',', selected)}" : string.Empty;
        var mode = options.AllowsRaft ? string.Empty : " crdt";
        Console.WriteLine($"seed {failed.Seed}: {shortest.Failure}");
        if (shortest != failed)
            Console.WriteLine($"shrunk from {failed.StartedSteps.Count} steps to {shortest.StartedSteps.Count}");
        Console.WriteLine($"replay: dotnet {typeof(SimulationProgram).Assembly.Location} {failed.Seed} {options.Broken}{mode}{steps}\n");

        // A violation begins with the number of its check.
        async Task<bool> FailsAlikeAsync(int[] fewer)
        {
            var run = await RunAsync(failed.Seed, options with { Steps = fewer });
            if (run.Failure?.Split(':', '\n')[0] == failed.Failure!.Split(':', '\n')[0])
                shortest = run;
            return shortest == run;
        }
    }

    private static Task<SimCluster> RunAsync(int seed, SeedOptions options) => RunAsync(
        folder => new SimCluster(
            seed, folder, options.Count is null ? Console.Out : null, settings: null, options.AllowsRaft ? [RunFeature.Raft] : [])
        {
            BrokenFeature = options.Broken,
            SelectedSteps = options.Steps,
        },
        cluster => new ClusterScenario(cluster).RunAsync());

    private static async Task<int> PlayScriptsAsync(Script[] scripts, TextWriter? trace, BrokenFeature broken)
    {
        var exitCode = 0;
        foreach (var script in scripts)
        {
            var settings = ScriptedScenario.CreateSettings(script);
            var features = ScriptedScenario.ListFeatures(script);
            var played = await PlayAsync(features);

            // Only a script that has collected can tell the two kinds of collection apart. Two are about Kubo's own.
            if (played.Failure is null && played.Tally.ContainsKey("attempts to collect")
                && script is not (Script.UploadsMeetLongCollection or Script.LongCollectionIsRare))
            {
                played = await PlayAsync([.. features, RunFeature.OwnKubo]);
            }

            var kind = played.Has(RunFeature.OwnKubo) ? $" (with {RunFeature.OwnKubo})" : string.Empty;
            Console.WriteLine($"{script}: {(played.Failure is null ? "passed" : played.Failure + kind)}");
            exitCode = played.Failure is null ? exitCode : 1;

            Task<SimCluster> PlayAsync(RunFeature[] all) => RunAsync(
                folder => new SimCluster(1, folder, trace, settings, all)
                {
                    BrokenFeature = broken,
                    ChangesFolders = script is Script.ChangeLosesTurnBeforeStage or Script.ChangeLosesTurnAfterStage,
                },
                cluster => new ScriptedScenario(cluster).RunAsync(script));
        }

        return exitCode;
    }

    /// <summary>Runs seeds of a scenario that has no steps, and so cannot be shrunk.</summary>
    private static async Task<int> PlaySeedsAsync(SeedOptions options, Func<int, TextWriter?, BrokenFeature, Task<SimCluster>> play)
    {
        var totals = new RunTotals();
        var exitCode = 0;
        foreach (var seed in options.Seeds)
        {
            var played = await play(seed, options.Count is null ? Console.Out : null, options.Broken);
            totals.Add(played);
            Console.WriteLine($"seed {seed}: {played.Failure ?? "passed"}");
            exitCode = played.Failure is null ? exitCode : 1;
            if (options.EndsWith(played.Failure))
                break;
        }

        totals.Print();
        return exitCode;
    }

    private static Task<SimCluster> ChangeFoldersAsync(int seed, TextWriter? trace, BrokenFeature broken)
    {
        RunFeature[] features = seed % 2 == 0 ? [RunFeature.Rules, RunFeature.OwnKubo] : [RunFeature.Rules];
        return RunAsync(
            folder => new(seed, folder, trace, FolderScenario.CreateSettings(seed), features)
            {
                ChangesFolders = true,
                BrokenFeature = broken,
            },
            cluster => new FolderScenario(cluster).RunAsync());
    }

    private static Task<SimCluster> GiveNamesAsync(int seed, TextWriter? trace, BrokenFeature broken) => RunAsync(
        folder => new(seed, folder, trace, NameScenario.CreateSettings(seed), NameScenario.ListFeatures(seed))
        {
            ChangesFolders = true,
            BrokenFeature = broken,
        },
        cluster => new NameScenario(cluster).RunAsync());

    private static Task<SimCluster> StrikeRegionsAsync(int seed, TextWriter? trace, BrokenFeature broken) => RunAsync(
        folder => new(seed, folder, trace, RegionScenario.CreateSettings(seed), RegionScenario.ListFeatures(seed))
        {
            BrokenFeature = broken,
        },
        cluster => new RegionScenario(cluster).RunAsync());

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
