using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json.Nodes;
using Cluster.Consensus.Figures;
using Cluster.Contracts.Api.V1;

namespace Cluster.Consensus.Tests.PublicApi;

/// <summary>Follows each kind of problem from the overview through the gauges to the rules in <c>deploy/prometheus</c>.</summary>
public sealed class AlertTests
{
    private static readonly ProblemType[] Kinds = [.. Enum.GetValues<ProblemType>().Where(static type => type != ProblemType.Unspecified)];

    [Fact]
    public void Every_kind_of_problem_raises_one_series_with_its_severity() => Assert.All(Kinds, static type =>
    {
        var raised = Assert.Single(Measure(type), static series => series.Value > 0);
        Assert.Equal(ProblemFinder.GetSeverity(type) == Verdict.Critical ? "critical" : "warning", raised.Tags[1].Value);
        Assert.Equal(HealthMetricsWorker.Measure([]).Count(), Measure(type).Count());
    });

    [Fact]
    public async Task A_scrape_asks_for_the_overview_that_the_next_one_shows()
    {
        var overview = new Overview { Pins = new() { Degraded = 1, LastCopy = 2 } };
        using var worker = new HealthMetricsWorker(_ => Task.FromResult(overview));
        var due = worker.FirstStep.WaitAsync(worker, TimeProvider.System, default);
        Assert.False(due.IsCompleted);
        Assert.Empty(worker.ObserveProblems().Concat(worker.ObservePins()));
        await due;
        await worker.StepAsync(default);
        Assert.Equal("degraded", worker.ObservePins().Single(static pins => pins.Value == 1).Tags[0].Value);
        Assert.Equal(2, Assert.Single(worker.ObserveLastCopies()).Value);
    }

    [Fact, Trait("Category", "Long")]
    public Task Whatever_is_critical_fires_an_alert_beside_a_healthy_cluster() => TestRulesAsync(Kinds.Select(type => CreateCase(
        "ClusterCritical",
        ProblemFinder.GetSeverity(type) == Verdict.Critical,
        [.. Format("one", Measure(type)), .. Format("two", HealthMetricsWorker.Measure([]))])));

    [Theory, Trait("Category", "Long")]
    [InlineData("ClusterPinsUnavailable", "ipfscluster_pins_by_health{state='unavailable',", "7+0x90", "0+0x90")]
    [InlineData("ClusterPinsUnderReplicated", "ipfscluster_pins_by_health{state='degraded',", "7+0x90", "0+0x90")]
    [InlineData("ClusterPlacementRuleBroken", "ipfscluster_pins_by_rule_problem{state='breaking',", "7+0x90", "0+0x90")]
    [InlineData("ClusterPinsOnLastCopy", "ipfscluster_pins_last_copy{", "7+0x90", "0+0x90")]
    [InlineData("ClusterPeerCannotStore", "ipfscluster_problems{type='peer_cannot_store',", "1+0x90", "0+0x90")]
    [InlineData("ClusterBackupOverdue", "ipfscluster_backup_age_seconds{", "900000+0x90", "100+0x90")]
    [InlineData("ClusterPeersMissing", "ipfscluster_peers{", "3 2+0x90", "1+0x90")]
    public Task A_second_cluster_neither_silences_an_alert_nor_raises_one(string alert, string metric, string bad, string good)
    {
        (string, string) Create(string cluster, string values) =>
            ($"{metric}job='ipfs-cluster',env='{cluster}',instance='{cluster}'}}", values);
        return TestRulesAsync(
        [
            CreateCase(alert, fires: true, [Create("one", bad), Create("two", good)]),
            CreateCase(alert, fires: false, [Create("one", good), Create("two", good.Replace("1+", "3+", StringComparison.Ordinal))]),
        ]);
    }

    [Theory, Trait("Category", "Long")]
    [InlineData("ClusterPinsUnavailable", "ipfscluster_pins_by_health{state='unavailable',", "7", "0")]
    [InlineData("ClusterPinsUnderReplicated", "ipfscluster_pins_by_health{state='degraded',", "7", "0")]
    [InlineData("ClusterPlacementRuleBroken", "ipfscluster_pins_by_rule_problem{state='breaking',", "7", "0")]
    [InlineData("ClusterPinsOnLastCopy", "ipfscluster_pins_last_copy{", "7", "0")]
    [InlineData("ClusterBackupOverdue", "ipfscluster_backup_age_seconds{", "900000", "100")]
    public Task Pods_with_labels_of_their_own_are_one_cluster(string alert, string metric, string bad, string good)
    {
        (string, string)[] Create(params string[] values) =>
        [
            .. values.Select((value, n) =>
                ($"{metric}job='pods',namespace='ipfs',instance='{n}',pod='{n}',node='{n}',any_pod_label='{n}'}}", $"{value}+0x90")),
        ];
        return TestRulesAsync(
            [CreateCase(alert, fires: true, Create(bad, bad, bad)), CreateCase(alert, fires: false, Create(good, good, bad))]);
    }

    [Fact, Trait("Category", "Long")]
    public Task A_backup_without_an_age_fires_only_for_its_own_cluster() => TestRulesAsync(
    [
        CreateCase("ClusterBackupAgeUnknown", fires: true,
        [
            ("ipfscluster_backup_unsaved_pins{job='a',instance='a'}", "0+0x90"),
            ("ipfscluster_backup_unsaved_pins{job='b',instance='b'}", "0+0x90"),
            ("ipfscluster_backup_age_seconds{job='b',instance='b'}", "5+0x90"),
        ]),
    ]);

    private static IEnumerable<Measurement<long>> Measure(ProblemType type) =>
        HealthMetricsWorker.Measure([new Problem { Type = type, Severity = ProblemFinder.GetSeverity(type) }]);

    private static IEnumerable<(string, string)> Format(string cluster, IEnumerable<Measurement<long>> gauges) => gauges.Select(gauge => (
        $"ipfscluster_problems{{job='{cluster}',instance='{cluster}',type='{gauge.Tags[0].Value}',level='{gauge.Tags[1].Value}'}}",
        $"{gauge.Value}+0x90"));

    /// <summary>Returns a test for promtool, in which exactly one alert of a name fires in the end, or none.</summary>
    private static JsonObject CreateCase(string alert, bool fires, (string Name, string Values)[] series) => new()
    {
        ["interval"] = "1m",
        ["input_series"] =
            new JsonArray([.. series.Select(static each => new JsonObject { ["series"] = each.Name, ["values"] = each.Values })]),
        ["promql_expr_test"] = new JsonArray(new JsonObject
        {
            ["expr"] = $"count(ALERTS{{alertname='{alert}',alertstate='firing'}}) or vector(0)",
            ["eval_time"] = "70m",
            ["exp_samples"] = new JsonArray(new JsonObject { ["labels"] = "{}", ["value"] = fires ? 1 : 0 }),
        }),
    };

    private static async Task TestRulesAsync(IEnumerable<JsonObject> cases)
    {
        var rules = Path.Combine(RepositoryPaths.Root, "deploy", "prometheus", "alerts.yml");
        var file = Path.GetTempFileName();
        try
        {
            var tests = new JsonObject { ["rule_files"] = new JsonArray(JsonValue.Create(rules)), ["tests"] = new JsonArray([.. cases]) };
            await File.WriteAllTextAsync(file, tests.ToJsonString());
            var start = new ProcessStartInfo("promtool", ["test", "rules", file]);
            start.RedirectStandardOutput = true;
            start.RedirectStandardError = true;
            using var promtool = Process.Start(start)!;
            var output = await Task.WhenAll(promtool.StandardOutput.ReadToEndAsync(), promtool.StandardError.ReadToEndAsync());
            await promtool.WaitForExitAsync();
            Assert.True(promtool.ExitCode == 0, string.Concat(output));
        }
        finally
        {
            File.Delete(file);
        }
    }
}
