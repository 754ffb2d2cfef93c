using System.Text;
using System.Text.Json.Nodes;
using Cluster.Fuzzing;
using Cluster.Gateway.IpfsProxy;
using Cluster.Model;
using Cluster.Model.PinningService;
using Cluster.Testing.FakeIpfs;

namespace Cluster.Gateway.Tests.IpfsProxy;

public sealed class OptionTests
{
    private const string A = "bafkqaalb";
    private const string B = "bafkqaalc";
    private const string Multipart = "Content-Type: multipart/form-data; boundary=b";
    private const string Upload = "--b\r\nContent-Disposition: form-data; filename=\"d/a\"\r\n\r\na\r\n--b--\r\n";

    [Theory]
    [InlineData("n=true", "only-hash")]
    [InlineData("only-hash", "only-hash")]
    [InlineData("only-hash=false&n=1", "only-hash")]
    [InlineData("inline=True", "inline")]
    [InlineData("preserve-mode=1&preserve-mtime=t", "preserve-mode, preserve-mtime")]
    [InlineData("mode=420&mtime=5&mtime-nsecs=1", "mode, mtime, mtime-nsecs")]
    [InlineData("to-files=/a", "to-files")]
    [InlineData("E=0", "empty-dirs")]
    [InlineData("pin=no", "-pin")]
    [InlineData("max-file-links=x", "max-file-links")]
    [InlineData("hash=blake3&cid-version=0", "hash=blake3")]
    public void An_option_that_is_not_followed_is_named(string query, string name) =>
        Assert.Contains(name, Assert.Throws<ProxyException>(() => Parse(query, null)).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Flags_have_all_spellings_of_Kubo()
    {
        await using var proxy = await ProxyFixture.StartAsync();
        Assert.Equal(500, proxy.Post("add?n=true", Upload, Multipart).Status);
        Assert.Empty(proxy.Peer.Connector.Blocks);
        Assert.Equal("""{"Name":"d/a","Bytes":1}""", proxy.Post("add?pin=False&p=1", Upload, Multipart).Body.Split('\n')[0]);
        Assert.Empty(proxy.Peer.Cluster.Pins);

        proxy.Post($"pin/add?arg=ipfs://{A}&n=mine&r=F");
        proxy.Post($"pin/update?arg={A}&arg={B}&unpin=False");
        Assert.Equal($"{{\"Cid\":\"{A}\",\"Name\":\"mine\",\"Type\":\"direct\"}}\n", proxy.Post("pin/ls?s=1&t=direct&names").Body);
    }

    [Theory]
    [InlineData("", "old")]
    [InlineData("&name=new", "new")]
    public async Task Pinning_again_keeps_the_options_but_not_the_tie_to_a_request(string option, string name)
    {
        await using var proxy = await ProxyFixture.StartAsync();
        proxy.Peer.Request("POST", $"/pins/{A}?name=old&meta-team=a&expire-in=100h&replication=1");
        var stored = Assert.Single(proxy.Peer.Cluster.Pins.Values).Options;
        var expected = new Contracts.V1.PinOptions(stored) { Name = name };
        stored.Metadata[RequestedContent.Key] = A;

        Assert.Equal(200, proxy.Post($"pin/add?arg={A}{option}").Status);

        var kept = Assert.Single(proxy.Peer.Cluster.Pins.Values).Options;
        expected.ShardSize = kept.ShardSize;
        Assert.Equal(expected, kept);
    }

    [Fact]
    public async Task The_last_import_settings_hold_while_the_IPFS_daemon_fails()
    {
        IEnumerable<Step> response = Step.Answer(200, """{"Value":{"CidVersion":1}}""");
        await using var proxy = await ProxyFixture.StartAsync(request => request.Command == "config?arg=Import" ? response : null);
        Assert.Contains("bafkrei", proxy.Post("add", Upload, Multipart).Body, StringComparison.Ordinal);
        response = Step.Answer(502, "");
        Assert.Contains("bafkrei", proxy.Post("add", Upload, Multipart).Body, StringComparison.Ordinal);
    }

    // The CIDs are those of the npm package ipfs-unixfs-importer.
    [Theory]
    [InlineData("UnixFSPBNodeFieldOrder", "links-first", "bafybeigxvegic6nsjnkyjf4te5bhgmyq5hlbvc7opwguha6btfxi3p6344")]
    [InlineData("UnixFSPBNodeFieldOrder", "data-first", "bafybeidwxvcogcozrqkwyrqn45cpslehbfa4qblgsypyqub7cl2ug6qkyy")]
    [InlineData("FastProvideDAG", "true", "bafybeigxvegic6nsjnkyjf4te5bhgmyq5hlbvc7opwguha6btfxi3p6344")]
    [InlineData("UnixFSNovelty", null, "bafybeigxvegic6nsjnkyjf4te5bhgmyq5hlbvc7opwguha6btfxi3p6344")]
    [InlineData("UnixFSNovelty", "on", "Import.UnixFSNovelty=on of the IPFS daemon is not supported")]
    public async Task An_import_setting_is_followed_or_named(string key, string? value, string expected)
    {
        var response = Step.Answer(200, new JsonObject { ["Value"] = new JsonObject { [key] = value } }.ToJsonString());
        await using var proxy = await ProxyFixture.StartAsync(request => request.Command == "config?arg=Import" ? response : null);
        var upload = Upload.Replace("\na\r", "\nabc\r", StringComparison.Ordinal);
        Assert.Contains(expected, proxy.Post("add?cid-version=1&chunker=size-1", upload, Multipart).Body, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_partial_DAG_is_imported_by_the_IPFS_daemon_even_at_an_unspecified_address()
    {
        await using var proxy = await ProxyFixture.StartAsync(
            static request => request.Command == "dag/import?local-only=true" ? Step.Answer(200, "imported") : null,
            static section => section with
            {
                NodeAddress = Libp2p.Multiaddr.Parse(section.NodeAddress.ToString().Replace("127.0.0.1", "0.0.0.0")),
            });
        Assert.Equal("imported", proxy.Post("dag/import?local-only=true", Upload, Multipart).Body);
    }

    [Fact]
    public void Sizes_are_read_with_their_unit()
    {
        var random = new Random(1);
        foreach ((string unit, int factor) in ((string, int)[])[("", 1), ("kB", 1000), (" KiB", 1024), ("M", 1_000_000), ("mib", 1 << 20)])
        {
            foreach (int number in Enumerable.Range(0, 20).Select(_ => random.Next(1, 2000)))
                Assert.Equal(number * factor, Parse("", $"{number}{unit}").Shape.MaxDirectoryBytes);
        }
    }

    [Fact]
    public void Fuzzed_options_and_settings_are_read_or_rejected() => FuzzRunner.Run(
        data =>
        {
            string text = Encoding.UTF8.GetString(data);
            Assert.True(Record.Exception(() => Parse(text, null)) is null or ProxyException);
            Assert.True(Record.Exception(() => Parse("", text)) is null or ProxyException);
        },
        ["w=1&hash=blake3&max-file-links=4&t&s=size-1&raw-leaves=F"u8.ToArray(), "1.5 KiB"u8.ToArray()],
        2000,
        7);

    private static Gateway.Adder.AddParameters Parse(string query, string? threshold) => KuboAddOptions.Parse(
        GoQuery.Parse(query), ImportSettings.Parse(new JsonObject { ["UnixFSHAMTDirectorySizeThreshold"] = threshold }), default);
}
