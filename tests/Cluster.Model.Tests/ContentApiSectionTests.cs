using Cluster.Model.Configuration;

namespace Cluster.Model.Tests;

public sealed class ContentApiSectionTests
{
    private static readonly ConfigurationContext Context = new() { Folder = "/peer" };

    [Fact]
    public void The_gateway_runs_only_with_its_section_or_its_listen_variable()
    {
        var plain = DefaultConfiguration.Create("crdt", "pebble", new byte[32], Context).ToJson();
        var variables = new Dictionary<string, string> { [ContentApiSection.ListenVariable] = "/ip4/0.0.0.0/tcp/80" };

        Assert.False(ConfigurationLoader.Load(plain, Context).RunsContentApi);
        Assert.Equal(["http://one:80"], ConfigurationLoader.Load(plain, Context with { Environment = variables }).GetLinkGateways("one"));
        Assert.Equal(["http://127.0.0.1:9098"], Load("{}").GetLinkGateways("one"));
    }

    [Fact]
    public void The_settings_survive_being_written()
    {
        const string Peer = "12D3KooWDGjvDS2d4cT2sjfur8Cvsc6xdBVLT8HAwvBH8fZLdjqw";
        var written = Load($$"""
            { "serve": "blocks", "public_url": "HTTPS://Files.Example.net/", "domain": "Example.NET.", "names_secret_file": "names.secret",
              "cache_bytes": 5000000000, "peer_gateways": { "{{Peer}}": "http://10.0.0.4:8080" } }
            """).ToJson();

        var section = ConfigurationLoader.Load(written, Context).ContentApi;

        Assert.Equal((ServedContent.Blocks, "example.net"), (section.GetServe("private"), section.Domain));
        Assert.Equal(("https://files.example.net", "/peer/names.secret"), (section.GetLinkUrl("one"), section.NamesSecretPath));
        Assert.Equal(5_000_000_000, section.CacheBytes);
        Assert.Equal($"[{Peer}, http://10.0.0.4:8080/]", Assert.Single(section.PeerGateways).ToString());
    }

    [Fact]
    public void A_gateway_that_needs_keys_serves_no_blocks_and_has_no_public_links()
    {
        var configuration = Load("""{"access":"keys"}""");

        Assert.Equal(ServedContent.Pins, configuration.ContentApi.GetServe("public"));
        Assert.Empty(configuration.GetLinkGateways("one"));
        foreach (var section in (string[])["""{"access":"keys","serve":"blocks"}""", """{"access":"key"}"""])
            Assert.Contains("content.access", Assert.Throws<ConfigurationException>(() => Load(section)).Message);
    }

    [Theory]
    [InlineData("public", ServedContent.Blocks)]
    [InlineData("private", ServedContent.Pins)]
    [InlineData(null, ServedContent.Pins)]
    public void Blocks_are_served_by_default_only_in_the_public_network(string? network, ServedContent expected) =>
        Assert.Equal(expected, Load("{}").ContentApi.GetServe(network));

    [Theory]
    [InlineData("serve", "\"all\"")]
    [InlineData("public_url", "\"files.example.net\"")]
    [InlineData("public_url", "\"https://example.net/files\"")]
    [InlineData("domain", "\"example.net:80\"")]
    [InlineData("peer_gateways", "{ \"one\": \"http://10.0.0.4\" }")]
    [InlineData("cache_bytes", "-1")]
    [InlineData("idle_timeout", "\"-1s\"")]
    public void An_invalid_setting_is_named(string key, string value) =>
        Assert.StartsWith($"content.{key}", Assert.Throws<ConfigurationException>(() => Load($"{{ \"{key}\": {value} }}")).Message);

    [Theory]
    [InlineData("files.example.com", true)]
    [InlineData("example.net", true)]
    [InlineData("console.example.net", true)]
    [InlineData("console.example.com", false)]
    [InlineData("myexample.net", false)]
    public void A_host_of_the_console_must_be_apart_from_served_pages(string host, bool isShared)
    {
        var section = new ContentApiSection { PublicUrl = "https://files.example.com:8443", Domain = "example.net" };
        Assert.Equal(isShared ? host : null, section.FindSharedHost([host]));
    }

    private static ClusterConfiguration Load(string section)
    {
        var plain = DefaultConfiguration.Create("crdt", "pebble", new byte[32], Context).ToJson();
        return ConfigurationLoader.Load(plain.Replace("\"api\": {", $"\"api\": {{ \"content\": {section},"), Context);
    }
}
