using System.Text;
using Cluster.Fuzzing;
using Cluster.Fuzzing.KuboRpc;
using Cluster.Testing.FakeIpfs;

namespace KuboRpc.Tests;

public sealed class NetworkReportTests
{
    private const string Sweep = """
        {"Sweep":{"connectivity":{"status":"online"},"queues":{"pending_key_provides":70,"pending_region_reprovides":2},
        "schedule":{"regions":8},"workers":{"active_burst":3},
        "operations":{"ongoing":{"key_provides":5},"past":{"keys_provided_per_minute":10.5}}},"Legacy":null}
        """;

    private const string Requests = """
        [{"StartTime":"2027-01-04T22:34:26Z","Active":true,"Command":"pin/add","Options":{"cluster-signature":"ours"},"Args":["Q"],"ID":5}]
        """;

    private const string AutoNat = """{"reachability":"Private","reachable":["/ip4/45.0.0.1/tcp/4001"]}""";
    private const string Dht = """{"Name":"wan","Buckets":[{"Peers":[{"ID":"a"},{"ID":"b"}]},{"Peers":null},{"Peers":[{"ID":"c"}]}]}""";

    [Theory]
    [InlineData("kubo/0.40.1/39f8a65", false)]
    [InlineData("kubo/0.43.0-dev/abc", false)]
    [InlineData("kubo/0.43.0/", true)]
    [InlineData("kubo/1.0.0-rc1", true)]
    [InlineData("go-ipfs/0.12.0/", false)]
    [InlineData("kubo/nightly", false)]
    [InlineData("", false)]
    [InlineData("helia/5.0.0", true)]
    public void A_search_is_safe_from_Kubo_0_43_on(string agent, bool isSafe) => Assert.Equal(isSafe, KuboTraits.SearchesSafely(agent));

    [Fact]
    public async Task The_reports_are_read()
    {
        Assert.Equal(new(true, 75, 31.5, 2, 8), await ReadAsync(200, Sweep, client => client.ReadAnnouncementsAsync()));
        Assert.Equal(3, await ReadAsync(200, Dht, client => client.CountDhtPeersAsync()));
        Assert.True(await ReadAsync(200, AutoNat, client => client.ReadReachabilityAsync()) is { IsPublic: false, Reachable.Count: 1 });
    }

    [Theory]
    [InlineData(404, "404 page not found")]
    [InlineData(500, """{"Message":"stats not available with current routing system","Code":0,"Type":"error"}""")]
    [InlineData(200, """{"Sweep":null,"Legacy":{"TotalReprovides":0}}""")]
    [InlineData(200, """{"Sweep":{"connectivity":{"status":"online"},"queues":{"renamed":70}}}""")]
    public async Task A_report_that_cannot_be_read_is_absent_and_no_empty_queue(int status, string body) =>
        Assert.Null(await ReadAsync(status, body, client => client.ReadAnnouncementsAsync()));

    [Theory]
    [InlineData("""{"Bootstrap":["auto"],"Provide":{"Strategy":"pinned+mfs","DHT":{}}}""", true, "")]
    [InlineData("""{"Bootstrap":null,"Provide":{"Enabled":false}}""", false, "Provide.Enabled")]
    [InlineData("""{"Provide":{"Strategy":"mfs+unique"}}""", false, "Provide.Strategy")]
    [InlineData("""{"Provide":{"DHT":{"Interval":"0s"}}}""", false, "Provide.DHT.Interval")]
    [InlineData("""{"Routing":{"Type":"none"}}""", false, "Routing.Type")]
    public async Task The_settings_name_what_keeps_pins_from_being_announced(string json, bool isPublic, string setting)
    {
        var settings = await ReadAsync(200, json, client => client.ReadNetworkSettingsAsync());
        Assert.Equal((isPublic, setting), (settings!.HasPublicBootstrap, settings.SilencingSetting));
    }

    [Theory]
    [InlineData("""{"Addresses":{"Announce":null,"AppendAnnounce":["/ip4/45.0.0.1/tcp/1"]}}""")]
    [InlineData("""{"Addresses":{"Announce":["/ip4/45.0.0.1/tcp/1"],"Swarm":["/ip4/0.0.0.0/tcp/2"]}}""")]
    public async Task The_settings_name_the_addresses_that_the_operator_announces(string json)
    {
        var settings = await ReadAsync(200, json, client => client.ReadNetworkSettingsAsync());
        Assert.Equal(["/ip4/45.0.0.1/tcp/1"], settings!.ConfiguredAddresses);
    }

    [Fact]
    public void Fuzzed_reports_are_read_or_rejected() =>
        FuzzRunner.Run(KuboNetworkTarget.Fuzz, [.. new[] { Sweep, AutoNat, Dht, Requests }.Select(Encoding.UTF8.GetBytes)], 2000, 57);

    private static async Task<T> ReadAsync<T>(int status, string body, Func<KuboClient, Task<T>> read)
    {
        await using var daemon = new FakeIpfsDaemon(_ => Step.Answer(status, body));
        await using var client = new KuboClient(new KuboOptions { Address = KuboEndpoint.Tcp("127.0.0.1", daemon.Port) });
        return await read(client);
    }
}
