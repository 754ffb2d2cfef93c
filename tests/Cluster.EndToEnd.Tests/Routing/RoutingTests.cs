using System.Security.Cryptography;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests.Routing;

/// <summary>One peer with a site of several blocks and an IPNS name. Its Kubo is in a DHT with the daemons that a test connects.</summary>
public sealed class RoutingTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    private readonly PortReservation _ports = PortReservation.Take();
    private readonly string _folder = Directory.CreateTempSubdirectory("routing-").FullName;
    private readonly byte[] _file = IpfsContent.CreateFile(700_000);
    private IpfsDaemon _ipfs = null!;
    private PeerProcess _peer = null!;
    private string _name = "";

    private string GatewayUrl => $"http://127.0.0.1:{_ports.First}";

    public async ValueTask InitializeAsync()
    {
        if (!KuboCommand.IsInstalled)
            return;
        var secret = Path.Combine(_folder, "names.secret");
        var site = Directory.CreateDirectory(Path.Combine(_folder, "site")).FullName;
        await File.WriteAllTextAsync(secret, RandomNumberGenerator.GetHexString(64) + "\n");
        await File.WriteAllBytesAsync(Path.Combine(site, "data.bin"), _file);
        _ipfs = await IpfsDaemon.StartAsync(new()
        {
            Routing = "dhtserver",
            ConfigureKubo = json =>
            {
                json["Addresses"]!["Gateway"] = $"/ip4/127.0.0.1/tcp/{_ports.First + 1}";
                json["Gateway"]!["NoFetch"] = true;
            },
        });
        _peer = await ClusterBuilder.DefaultPeers().With(json => json["api"]!["content"] = new JsonObject
        {
            ["listen_multiaddress"] = $"/ip4/127.0.0.1/tcp/{_ports.First}",
            ["public_url"] = GatewayUrl,
            ["serve"] = "blocks",
            ["names_secret_file"] = secret,
        }).StartPeerAsync(_ipfs.ApiMultiaddress);
        await CtlAsync("sites", "add", "docs");
        _name = Regex.Match(await CtlAsync("sites", "set", "--ipns", "docs"), @"/ipns/(k51\w+)").Groups[1].Value;
        Assert.NotEmpty(_name);
        await CtlAsync("sites", "publish", "docs", site);
        await UntilAsync(async () =>
            $"{(await GetSiteAsync("docs"))["nameStatus"]}" is not "handed to Kubo" and var status ? status : null);
    }

    public async ValueTask DisposeAsync()
    {
        if (_peer is not null)
            await _peer.DisposeAsync();
        if (_ipfs is not null)
            await _ipfs.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
        _ports.Dispose();
    }

    [KuboFact]
    public async Task Kubo_finds_names_and_holders_through_the_gateway_and_a_site_follows_the_name_of_a_stranger()
    {
        await using var reader = await IpfsDaemon.StartAsync(new()
        {
            Routing = "delegated",
            ConfigureKubo = json =>
            {
                json["Routing"]!["DelegatedRouters"] = new JsonArray(GatewayUrl);
                json["Provide"]!["Enabled"] = false;
            },
        });
        var path = JsonNode.Parse(await reader.CallAsync($"name/resolve?arg={_name}"))!["Path"]!.ToString();
        var root = path["/ipfs/".Length..];
        await reader.CallAsync($"pin/add?arg={root}");
        Assert.True(await reader.HasFileAsync($"{root}/data.bin", _file));

        Assert.Contains(_ipfs.Id, await GetAsync($"/routing/v1/providers/{root}?filter-addrs=tcp&filter-protocols=transport-bitswap"));
        Assert.Equal("200 ", await GetAsync($"/routing/v1/providers/{root}?filter-addrs=!http", "x-ndjson", forwardedFor: "1.2.3.4"));
        Assert.Equal("""200 {"Providers":[]}""", await GetAsync($"/routing/v1/providers/{await _ipfs.AddFileAsync([1, 2, 3])}"));
        Assert.StartsWith("400 ", await GetAsync("/routing/v1/nonsense"));
        Assert.StartsWith("501 ", await GetAsync($"/routing/v1/dht/closest/peers/{reader.Id}"));
        Assert.StartsWith("501 ", await GetAsync($"/routing/v1/ipns/{_name}", method: "PUT"));
        Assert.StartsWith("501 ", await GetAsync("/routing/v1/providers", method: "PUT"));
        Assert.StartsWith("400 ", await GetAsync("/routing/v1/nonsense", method: "POST"));
        Assert.StartsWith("405 ", await GetAsync($"/ipfs/{root}", method: "PUT"));
        Assert.StartsWith("422 ", await GetAsync("/routing/v1/providers/nonsense"));
        Assert.StartsWith("404 ", await GetAsync($"/routing/v1/ipns/{reader.Id}", accept: "vnd.ipfs.ipns-record"));
        Assert.StartsWith("406 ", await GetAsync($"/routing/v1/ipns/{_name}"));

        // The stranger does not know the gateway, so it can have the record only from the peer's Kubo.
        await using var stranger = await IpfsDaemon.StartAsync(new() { Routing = "dhtserver" });
        await stranger.CallAsync($"swarm/connect?arg={_ipfs.SwarmAddresses[0]}");
        foreach (var (daemon, other) in new[] { (stranger, _ipfs), (_ipfs, stranger) })
            await UntilAsync(async () => (await daemon.CallAsync("stats/dht?arg=lan")).Contains(other.Id) ? null : "there is no DHT");
        await UntilAsync(async () =>
            await stranger.CallAsync($"name/resolve?nocache=true&arg={_name}") is var found && found.Contains(path) ? null : found);

        await stranger.CallAsync($"name/publish?arg={await stranger.AddFileAsync("followed"u8.ToArray())}");
        await CtlAsync("sites", "add", "--follow", $"/ipns/{stranger.Id}", "mirror");
        await UntilAsync(async () => await GetAsync($"/ipns/{stranger.Id}", accept: "octet-stream") is var text && text == "200 followed"
            ? null
            : $"{text} {await GetSiteAsync("mirror")}");

        await CtlAsync("deny", "add", root);
        Assert.Equal("""200 {"Providers":[]}""", await GetAsync($"/routing/v1/providers/{root}"));
    }

    [KuboFact, Trait("Category", "Long")]
    public async Task The_npm_package_ipns_validates_the_record_and_verified_fetch_reads_the_site()
    {
        var folder = Path.Combine(PublishedPrograms.Repository, "tests", "support", "routing-clients");
        await NpmInstaller.EnsureAsync(folder);

        var (code, output) = await PublishedPrograms.RunAsync("node", [Path.Combine(folder, "fetch.mjs"), GatewayUrl, _name, "data.bin"]);

        Assert.True(code == 0, output);
        Assert.Contains($"\"status\":200,\"sha256\":\"{Convert.ToHexStringLower(SHA256.HashData(_file))}\"", output);
    }

    private Task UntilAsync(Func<Task<string?>> findFailure) => Eventually.HoldsAsync(Timeout, findFailure, () => _peer.Log);

    private async Task<JsonNode> GetSiteAsync(string name) =>
        JsonNode.Parse(await _peer.Http.GetStringAsync(new Uri($"api/v1/sites/{name}", UriKind.Relative)))!;

    private async Task<string> GetAsync(string target, string accept = "json", string? forwardedFor = null, string method = "GET")
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), GatewayUrl + target);
        request.Headers.Add("Accept", $"application/{accept}");
        if (forwardedFor is not null)
            request.Headers.Add("X-Forwarded-For", forwardedFor);
        using var response = await _peer.Http.SendAsync(request);
        return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
    }

    private async Task<string> CtlAsync(params string[] arguments)
    {
        var (code, output) = await PublishedPrograms.RunAsync(
            PublishedPrograms.Ctl, ["--host", $"/ip4/127.0.0.1/tcp/{_peer.RestPort}", .. arguments]);
        Assert.True(code == 0, output);
        return output;
    }
}
