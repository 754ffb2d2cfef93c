using Cluster.Model.Configuration;

namespace Cluster.Model.Tests;

/// <summary>Input that the loader reads, and then replaces or does not use.</summary>
public sealed class DroppedInputTests
{
    private static readonly string Generated = GoldenFiles.Text("files/service.crdt.json");

    [Fact]
    public void Two_sections_of_one_name_are_merged_by_component()
    {
        var loaded = Load(Append("""
            "API": { "content": { "access": "keys" }, "pinsvcapi": null }
            """));

        Assert.Equal((true, true, false), (loaded.RunsRestApi, loaded.ContentNeedsKey, loaded.RunsPinSvcApi));
    }

    [Fact]
    public void Two_maps_of_one_name_are_merged()
    {
        var loaded = Load(Append("""
            "informer": { "tags": { "metric_ttl": "30s", "tags": { "a": "1" }, "tags": { "b": "2" } } }
            """));

        Assert.Equal(["a", "b"], loaded.Tags.Tags!.Keys.Order());
    }

    [Theory]
    [InlineData(""" "api": { "content": {} } """, null)]
    [InlineData(""" "api": { "content": { "access": "keys" } }, "api": { "content": {} } """, "api.content", "access")]
    [InlineData(""" "api": { "content": { "access": "keys", "ACCESS": "open" } } """, "api.content.access")]
    [InlineData(""" "api": { "content": { "access": "keys", "access": null } } """, null)]
    [InlineData(""" "replicas": { "min_retention": "720h" }, "replicas": { "gc_interval": "1h" } """, "replicas", "min_retention")]
    [InlineData(""" "api": null """, "api", "restapi")]
    [InlineData(""" "api": null, "api": { "content": {} } """, "api", "restapi")]
    public void A_part_that_a_later_one_replaces_is_named(string members, string? path, string? droppedKey = null)
    {
        var line = IneffectiveSettings.Describe(Load(Append(members))).SingleOrDefault();

        var expected = path is null ? null : $"the first {path} has no effect: it is repeated further down, and only the last one counts";
        Assert.Equal(expected, line?.Split(". Move")[0]);
        if (droppedKey is not null)
            Assert.Contains($"\"{droppedKey}\"", line);
    }

    [Theory]
    [InlineData("CLUSTER_REPLICAS_MINRETENTION", "1h", "replicas.min_retention in the file has no effect: CLUSTER_REPLICAS_MINRETENTION")]
    [InlineData("CLUSTER_REPLICAS_MINRETENTION", "43200m", null)]
    [InlineData("CLUSTER_REPLICAS_UNPINGRACE", "1h", null)]
    [InlineData("CLUSTER_TAGS_TAGS", "group:default", null)]
    [InlineData("CLUSTER_CONTENT_ACCESS", "keys", "CLUSTER_CONTENT_ACCESS has no effect: this peer does not run api.content")]
    [InlineData("CLUSTER_IPFSHTTP_APIAUTH", "", "CLUSTER_IPFSHTTP_APIAUTH has no effect: it is set, but empty")]
    public void A_variable_is_named_if_it_overrides_another_value_or_changes_nothing(string variable, string value, string? start)
    {
        var variables = new Dictionary<string, string> { [variable] = value };
        var loaded = Load(Append(""" "replicas": { "min_retention": "720h" } """), variables);

        var line = IneffectiveSettings.DescribeVariables(loaded, variables).SingleOrDefault();

        Assert.Equal(start, start is null ? line : line?[..start.Length]);
        Assert.Empty(IneffectiveSettings.DescribeVariables(loaded, new Dictionary<string, string>()));
    }

    [Fact]
    public void A_key_beside_a_source_is_named()
    {
        var context = new ConfigurationContext { Folder = "/peer", SourceFile = """{"source": "a", "replicas": {"unpin_grace": "1h"}}""" };

        var line = Assert.Single(IneffectiveSettings.Describe(ConfigurationLoader.LoadFetched(Generated, "a", context)));

        Assert.StartsWith("replicas has no effect: a file that has a source", line);
    }

    private static string Append(string members) => $"{Generated.TrimEnd()[..^1]}, {members} }}";

    private static ClusterConfiguration Load(string json, Dictionary<string, string>? variables = null) =>
        ConfigurationLoader.Load(json, new() { Folder = "/peer", Environment = variables ?? [] });
}
