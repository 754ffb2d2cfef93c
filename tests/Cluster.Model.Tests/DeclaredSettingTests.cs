using Cluster.Model.Configuration;

namespace Cluster.Model.Tests;

public sealed class DeclaredSettingTests
{
    private static readonly ConfigurationContext Context = new() { Folder = "/peer" };

    [Theory]
    [InlineData("replicas", "concurrent_moves", "0", "replicas.concurrent_moves is out of range; use 1 to 1024")]
    [InlineData("replicas", "concurrent_moves", "4294967300", "replicas.concurrent_moves is out of range; use 1 to 1024")]
    [InlineData("replicas", "scrub_bytes_per_second", "-1", "replicas.scrub_bytes_per_second is out of range; use 0 or more")]
    [InlineData("replicas", "unpin_grace", "\"-1s\"", "replicas.unpin_grace is negative; use 0s or more")]
    [InlineData("replicas", "unpin_grace", "\"soon\"", "error parsing replicas.unpin_grace: time: invalid duration \"soon\"")]
    [InlineData("kubo", "network", "\"Public\"", "kubo.network: \"Public\" is unknown; use public, private or local")]
    public void An_invalid_value_is_refused_with_the_valid_ones(string section, string key, string value, string error) =>
        Assert.Equal(error, Assert.Throws<ConfigurationException>(() => Load($$"""{ "{{key}}": {{value}} }""", section)).Message);

    [Fact]
    public void A_variable_replaces_only_its_own_setting_and_an_empty_duration_replaces_nothing()
    {
        var replicas = Load(
            """{ "unpin_grace": "2h", "concurrent_moves": 7, "copy_before_release": false }""",
            "replicas",
            new() { ["CLUSTER_REPLICAS_UNPINGRACE"] = "", ["CLUSTER_REPLICAS_CONCURRENTMOVES"] = "9" }).Replicas;

        Assert.Equal(new() { UnpinGrace = GoDuration.FromHours(2), ConcurrentMoves = 9, CopyBeforeRelease = false }, replicas);
    }

    [Fact]
    public void A_section_is_written_only_if_it_differs_from_the_defaults()
    {
        Assert.DoesNotContain("\"replicas\"", Load("""{ "concurrent_moves": 4 }""", "replicas").ToJson(), StringComparison.Ordinal);
        Assert.Contains("\"replicas\"", Load("""{ "concurrent_moves": 5 }""", "replicas").ToJson(), StringComparison.Ordinal);
    }

    private static ClusterConfiguration Load(string json, string section, Dictionary<string, string>? variables = null)
    {
        var plain = DefaultConfiguration.Create("crdt", "pebble", new byte[32], Context).ToJson();
        return ConfigurationLoader.Load($"{{ \"{section}\": {json}, {plain[1..]}", Context with { Environment = variables ?? [] });
    }
}
