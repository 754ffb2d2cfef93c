using System.Text.Json.Nodes;
using Cluster.Model.Configuration;

namespace Cluster.Model.Tests;

public sealed class ConsoleSettingsTests
{
    [Fact]
    public void The_console_is_on_by_default_and_absent_from_the_written_file()
    {
        Assert.True(Load("{}").RestApi.Console.Enabled);
        Assert.DoesNotContain("console", Load("{}").ToJson(), StringComparison.Ordinal);
    }

    [Fact]
    public void Values_of_file_and_variables_are_normalized_and_written_back()
    {
        var loaded = Load(
            """{"enabled":false,"gateways":["https://a.example/ipfs/","http://ipfs"]}""",
            new() { ["CLUSTER_RESTAPI_CONSOLE_HOSTS"] = "A.example., b.example" });
        Assert.Empty(IneffectiveSettings.Describe(loaded));
        Assert.Equal(
            """{"enabled":false,"gateways":["https://a.example","http://ipfs"],"hosts":["a.example","b.example"]}""",
            JsonNode.Parse(loaded.ToJson())!["api"]!["restapi"]!["console"]!.ToJsonString());
    }

    [Theory]
    [InlineData("gateways", "javascript:alert(1)")]
    [InlineData("gateways", "a.example")]
    [InlineData("gateways", "https://anna:secret@a.example")]
    [InlineData("hosts", "a.example:9094")]
    [InlineData("hosts", "")]
    public void An_invalid_entry_names_its_key(string key, string value) => Assert.Contains(
        $"restapi.console.{key}: ",
        Assert.Throws<ConfigurationException>(() => Load($$"""{"{{key}}":["{{value}}"]}""")).Message,
        StringComparison.Ordinal);

    private static ClusterConfiguration Load(string console, Dictionary<string, string>? environment = null)
    {
        var json = JsonNode.Parse(GoldenFiles.Text("files/service.crdt.json"))!;
        json["api"]!["restapi"]!["console"] = JsonNode.Parse(console);
        var context = new ConfigurationContext { Folder = "/nowhere", Environment = environment ?? [], HostName = "host" };
        return ConfigurationLoader.Load(json.ToJsonString(), context);
    }
}
