using System.Diagnostics;
using System.Globalization;
using System.Reflection;

namespace Cluster.Simulation.Tests.Clusters;

/// <summary>Runs the real features of three to seven peers through random operations and faults, and checks them as a user would.</summary>
/// <remarks>The numbered checks are listed in tests/Cluster.Simulation.Tests/README.md.</remarks>
public sealed class ClusterSimulationTests
{
    private const int UsualSeeds = 300;
    private const int FewSeeds = 20;
    private const int SeedsPerProcess = 500;
    private const int MaxShownLines = 150;

    // A run that no longer does one of these would pass without showing anything.
    private static readonly string[] ExpectedKinds =
    [
        "adds", "pins by CID", "unpins by CID", "updates", "restores", "requests", "removals of requests", "replacements",
        "moves", "scrubs", "maintenances", "orders of a Rebalance", "orders of a Repair", "health checks passed",
        "machines destroyed after a drain", "machines destroyed after ok-to-stop", "partitions", "kills", "outages of IPFS daemons",
        "lost disks", "rotten blocks", "wrong clocks", "slow peers", "blocks healed", "states merged", "releases of wanted content",
        "automatic collections", "publications", "rollbacks", "removals of sites",
        "previews", "promotions", "rejected versions", "unchanged publications",
        "direct pins", "fetches that timed out", "fetches beyond a quota",
        "sharded adds", "changes of sharded files", "unpins of sharded files", "restores of sharded files", "confirmed restores", "purges",
        "pins without room", "pins that met a full disk", "graces ended early", "uploads resumed", "uploads without room",
        "deltas", "pieces", "uploads continued", "runs with abandoned pieces", "publications of uploads", "repeated uploads",
        "whole uploads after a delta", "blocks healed by an upload", "pins saved", "restores of backups", "absent disks",
        "writes under a rule", "changes of tags", "broken rules that were reported", "shares that have shrunk", "displaced copies",
        "lying followers", "followers that failed a sample", "followers that passed their samples",
        "unpins of needed bases", "versions that share their charge", "restores of sharded backups", "small uploads",
        "marks of the saboteur", "faults of hours", "faults of days", "lost pin lists", "collections beside a lost pin",
        "overlapping calls", "wishes after an uncertain call", "uploads swept", "unpins of old versions", "lost announcements",
        "unpins by v1.1.6", "updates through v1.1.6", "repins by v1.1.6",
        "machines with rates", "destinations dropped beside others",
        "new identities", "quick restarts", "offers of old blocks", "permissions to collect", "lone survivors", "unpinnable copies",
        "awaited pins given up", "leftover pins removed", "collections beside a last copy without a pin",
        "batches deleted by the peer", "writes beside a batch",
        "elections", "lost majorities", "changes of the members", "removed members", "pinsets installed", "directories from older copies",
    ];

    [Fact, Trait("Category", "Slow")]
    public async Task The_cluster_keeps_its_promises_for_the_usual_seeds()
    {
        var lines = await RunAsync(1, UsualSeeds);
        Assert.All(ExpectedKinds, kind => Assert.Contains(lines, line => line.StartsWith($"counted {kind}:")));
    }

    [Fact]
    public async Task The_cluster_keeps_its_promises_and_a_seed_repeats_its_run()
    {
        var seeds = int.TryParse(Environment.GetEnvironmentVariable("SIMULATION_SEEDS"), out var given) ? Math.Max(given, 5) : FewSeeds;
        var lines = await RunAsync(UsualSeeds + 1, seeds);

        // In another process, and without the seeds before them.
        var repeated = (await RunAsync(UsualSeeds + seeds - 4, 5))
            .Where(line => line.StartsWith("ran ", StringComparison.Ordinal)).ToHashSet();
        Assert.Equal(5, repeated.Count);
        Assert.Subset(lines.ToHashSet(), repeated);
    }

    [Theory, Trait("Category", "Long")]
    [InlineData(BrokenFeature.StopsWithoutHashing, "check 2")]
    [InlineData(BrokenFeature.ExpiresByOwnClock, "check 5")]
    [InlineData(BrokenFeature.RequestsOverwritePins, "check 5")]
    [InlineData(BrokenFeature.NeedsNoMajority, "check 1")]
    [InlineData(BrokenFeature.ForgetsLostCopies, "check 3")]
    [InlineData(BrokenFeature.WritesSumAsClaim, "check 7")]
    [InlineData(BrokenFeature.RestoresPins, "check 7")]
    [InlineData(BrokenFeature.OmitsBasedOn, "check 4")]
    [InlineData(BrokenFeature.GivesUpAlone, "check 15")]
    [InlineData(BrokenFeature.ShardsIgnoreRoots, "check 22")]
    [InlineData(BrokenFeature.EndsGraceInVain, "check 13")]
    [InlineData(BrokenFeature.UploadsGetNoRoom, "check 14")]
    [InlineData(BrokenFeature.UploadsKeepOldHolders, "check 16")]
    [InlineData(BrokenFeature.ImportsBeforeClaim, "check 32")]
    [InlineData(BrokenFeature.UploadsSkipHealing, "check 16")]
    [InlineData(BrokenFeature.DeltasTrustBase, "check 16")]
    [InlineData(BrokenFeature.VersionsShareNoCharge, "check 17")]
    [InlineData(BrokenFeature.AllocatesAgainstRules, "check 25")]
    [InlineData(BrokenFeature.HidesMisplacedCopies, "check 26")]
    [InlineData(BrokenFeature.CountsSkippedCopies, "check 27")]
    [InlineData(BrokenFeature.ImaginesPublisher, "check 28")]
    [InlineData(BrokenFeature.BelievesFollowers, "check 19")]
    [InlineData(BrokenFeature.ForgetsItsStores, "check 20")]
    [InlineData(BrokenFeature.BelievesFutureDates, "check 24")]
    [InlineData(BrokenFeature.CollectionsTrustPinList, "check 23")]
    [InlineData(BrokenFeature.SweepsUploadsByAge, "check 1")]
    [InlineData(BrokenFeature.DisksInheritHashes, "check 33")]
    [InlineData(BrokenFeature.SettlesWithoutSender, "check 1")]
    [InlineData(BrokenFeature.ReleasesUnconfirmed, "check 1")]
    [InlineData(BrokenFeature.ConfirmsWithoutMerging, "check 29")]
    [InlineData(BrokenFeature.BelievesMarks, "assertion")]
    [InlineData(BrokenFeature.MakesNoRound, "check 22")]
    [InlineData(BrokenFeature.ChangesVoidNothing, "assertion")]
    [InlineData(BrokenFeature.MajorityNeverWaits, "check 22")]
    [InlineData(BrokenFeature.IgnoresGrace, "check 13")]
    [InlineData(BrokenFeature.IgnoresRetention, "check 13")]
    [InlineData(BrokenFeature.IgnoresUpdates, "check 30")]
    [InlineData(BrokenFeature.DropsOlderHolders, "check 40")]
    [InlineData(BrokenFeature.TakesSlowForDead, "check of slowness")]
    public async Task A_broken_feature_fails_within_the_usual_seeds(BrokenFeature feature, string check)
    {
        var (_, lines) = await RunProgramAsync("1", $"{UsualSeeds}", $"{feature}", $"until={check}:", "crdt", "unshrunk");
        Assert.Contains(lines, line => line.StartsWith("seed ") && line.Contains($": {check}:"));
    }

    [Fact]
    public void Every_broken_feature_names_the_check_that_must_catch_it()
    {
        var cases = typeof(ClusterSimulationTests).Assembly.GetExportedTypes().SelectMany(type => type.GetMethods())
            .SelectMany(method => method.GetCustomAttributes<InlineDataAttribute>()).Select(row => row.Data);
        var named = cases.Where(row => row.OfType<string>().Any(IsCheck)).SelectMany(row => row.OfType<BrokenFeature>());
        Assert.Equal([BrokenFeature.None], Enum.GetValues<BrokenFeature>().Except(named));

        static bool IsCheck(string text) => text == "assertion" || text.StartsWith("check ", StringComparison.Ordinal);
    }

    private static int LongParts =>
        int.TryParse(Environment.GetEnvironmentVariable("SIMULATION_LONG_SEEDS"), out var seeds) ? Math.Max(1, (seeds + 999) / 1000) : 20;

    // In parts, because the test runner ends a test that takes longer than 40 minutes.
    public static TheoryData<int> LongOffsets => [.. Enumerable.Range(0, LongParts).Select(part => part * 2 * SeedsPerProcess)];

    [Theory, MemberData(nameof(LongOffsets)), Trait("Category", "Long")]
    public Task The_cluster_keeps_its_promises_for_many_seeds(int offset)
    {
        // './test long' chooses the first seed at random, so that each run tries new ones.
        var given = Environment.GetEnvironmentVariable("SIMULATION_FIRST_SEED");
        var first = offset + (string.IsNullOrEmpty(given) ? 1 : int.Parse(given, CultureInfo.InvariantCulture));
        return Task.WhenAll(RunAsync(first, SeedsPerProcess), RunAsync(first + SeedsPerProcess, SeedsPerProcess));
    }

    private static async Task<string[]> RunAsync(int first, int count)
    {
        var (exitCode, lines) = await RunProgramAsync($"{first}", $"{count}");
        var ran = lines.Count(line => line.StartsWith("ran ", StringComparison.Ordinal));
        var failures = lines.Where(line => line.Split(' ')[0] is not ("ran" or "counted" or "excused")).Take(MaxShownLines);
        foreach (var line in lines.Where(line => line.StartsWith("excused ", StringComparison.Ordinal)))
            TestContext.Current.TestOutputHelper?.WriteLine(line);
        Assert.True(exitCode == 0, $"exit code {exitCode} after {ran} seeds from {first}\n{string.Join('\n', failures)}");
        return lines;
    }

    internal static async Task<(int ExitCode, string[] Lines)> RunProgramAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", [typeof(SimulationProgram).Assembly.Location, .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,

            Environment =
            {
                // The program compiles some 20,000 methods twice, and write protection of the code makes that slower.
                ["DOTNET_EnableWriteXorExecute"] = "0",

                // A youngest generation of 1 MiB stays in the processor's cache.
                ["DOTNET_GCgen0size"] = "100000",
                ["DOTNET_GCgen0MaxBudget"] = "100000",
            },
        };
        using var process = Process.Start(start)!;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(39));
        using var killing = timeout.Token.Register(process.Kill);
        var outputs = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode, string.Concat(outputs).Split('\n'));
    }
}
