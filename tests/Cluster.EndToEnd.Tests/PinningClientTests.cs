using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Users;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>The official client and the official compliance program of the Pinning Service API, unchanged, against a whole peer.</summary>
[Trait("Category", "Long")]
public sealed class PinningClientTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Checks = 9;

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);

    private static readonly string Folder = Path.Combine(PublishedPrograms.Repository, "tests", "support", "pinning-clients");

    private IpfsDaemon? _ipfs;
    private PeerProcess? _peer;

    private PeerProcess Peer => _peer ?? throw new InvalidOperationException("the peer has not been started");

    public async ValueTask InitializeAsync()
    {
        await NpmInstaller.EnsureAsync(Folder);
        _ipfs = await IpfsDaemon.StartAsync();
        _peer = await ClusterBuilder.DefaultPeers()
            .With(json => json["api"]!["pinsvcapi"]!["basic_auth_credentials"] = new JsonObject { ["user"] = "password" })
            .StartPeerAsync(_ipfs.ApiMultiaddress);
    }

    public async ValueTask DisposeAsync()
    {
        if (_peer is not null)
            await _peer.DisposeAsync();
        if (_ipfs is not null)
            await _ipfs.DisposeAsync();
    }

    [Fact]
    public async Task The_official_client_and_all_checks_of_the_compliance_program_pass()
    {
        var url = Peer.PinningService.ToString().TrimEnd('/');
        var token = await TokenAsync();

        var client = await RunAsync("node", ["client.mjs", url, token, InlineCids.Create(9097, 1), InlineCids.Create(9097, 2)]);
        output.WriteLine(client.Text);
        Assert.True(client.ExitCode == 0, $"{client.Text}\n{Peer.Log}");

        Assert.Contains("passwords protect api.pinsvcapi, but everybody who can connect may pin and unpin through api.restapi and api.ipfsproxy", Peer.Log);
        var key = await Peer.AddUserAsync(await Peer.AddUserAsync("", "--role admin root"), "--max-pins 1000 --max-bytes 1GB alice");
        var program = Path.Combine(Folder, "node_modules", "@ipfs-shipyard", "pinning-service-compliance");
        var compliance = await RunAsync(
            "node", ["--import", "./offline.mjs", Path.Combine(program, "dist", "src", "index.js"), "--serviceAndToken", url, key]);
        output.WriteLine(compliance.Text);
        Assert.True(compliance.ExitCode == 0, compliance.Text);
        var result = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(program, "dist", "docs", "127.0.0.1.json")))!;
        Assert.True(result["passed"]!.GetValue<int>() == Checks && result["failed"]!.GetValue<int>() == 0, $"{result}\n{compliance.Text}\n{Peer.Log}");
    }

    private async Task<string> TokenAsync()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, new Uri(Peer.PinningService, "token"));
        request.Headers.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes("user:password")));
        using var response = await Peer.Http.SendAsync(request);
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!["token"]!.GetValue<string>();
    }

    private static async Task<(int ExitCode, string Text)> RunAsync(string program, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = Folder, RedirectStandardOutput = true, RedirectStandardError = true, RedirectStandardInput = true };
        using var process = Process.Start(start) ?? throw new InvalidOperationException($"{program} did not start");
        process.StandardInput.Close();
        using var limit = new CancellationTokenSource(Limit);
        var (standard, error) = (process.StandardOutput.ReadToEndAsync(limit.Token), process.StandardError.ReadToEndAsync(limit.Token));
        await process.WaitForExitAsync(limit.Token);
        return (process.ExitCode, await standard + await error);
    }
}
