using System.Net;
using System.Security.Cryptography;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;
using Cluster.Testing.Services;

namespace Cluster.EndToEnd.Tests;

/// <summary>The usual clients of a peer behind nginx, with a bare <c>proxy_pass</c> and as in docs/share/nginx.md.</summary>
[Trait("Category", "Slow")]
public sealed class ReverseProxyTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("reverse-proxy-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [NginxFact]
    public async Task Folders_pins_errors_and_events_pass_nginx()
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "a"), "its line is ready before the upload ends");
        await File.WriteAllBytesAsync(Path.Combine(_folder, "b"), RandomNumberGenerator.GetBytes(8_000_000));
        await using var cluster = await ClusterBuilder.DefaultPeers().StartAsync();
        var (peer, ipfs) = (cluster.Peer, cluster.Ipfs);
        await using var rest = await NginxProcess.StartAsync(peer.RestPort);
        await using var proxy = await NginxProcess.StartAsync(peer.Proxy.Port);
        await using var pinning = await NginxProcess.StartAsync(peer.PinningService.Port);
        var root = (await RunKuboAsync(ipfs.ApiPort, "add", "-Qrn", _folder)).Output;

        foreach (var port in (int[])[rest.BarePort, rest.Http11Port, rest.DocumentedPort])
        {
            string[] add = ["--host", $"/ip4/127.0.0.1/tcp/{port}", "add", "-r", "-Q"];
            Assert.Equal((0, root), await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, [.. add, _folder]));
            var rejected = await PublishedPrograms.RunAsync(PublishedPrograms.Ctl, [.. add, "--rmin", "2", "--rmax", "2", $"{_folder}/a"]);
            Assert.NotEqual(0, rejected.ExitCode);
            Assert.Contains("not enough peers", rejected.Output, StringComparison.Ordinal);
            await AssertEventAsync(peer, port);
        }

        foreach (var port in (int[])[proxy.BarePort, proxy.DocumentedPort])
        {
            Assert.Equal(root, (await RunKuboAsync(port, "add", "-Qr", _folder)).Output);
            var rejected = await RunKuboAsync(port, "add", "-Q", "--chunker=bogus", $"{_folder}/a");
            Assert.Equal((1, "Error: unrecognized chunker option: bogus\n"), (rejected.ExitCode, rejected.Errors));
            Assert.Equal(200, Post(port, "/api/v0/version").Status);
        }

        Assert.Contains("error decoding request body", Post(pinning.BarePort, "/pins").Body, StringComparison.Ordinal);
        var many = await RunKuboAsync(proxy.DocumentedPort, ["pin", "add", .. Enumerable.Repeat($"ipfs://{root.Trim()}", 200)]);
        Assert.Equal(("", 200), (many.Errors, many.Output.Count(c => c == '\n')));
        Assert.Equal(4, (await peer.LinesAsync("allocations")).Length);
    }

    /// <summary>Posts as curl does, without a length.</summary>
    private static Gateway.Tests.Http.RawAnswer Post(int port, string path) =>
        Gateway.Tests.Http.RawHttp.Once(new IPEndPoint(IPAddress.Loopback, port), $"POST {path} HTTP/1.1\r\nHost: localhost\r\n\r\n");

    private static async Task AssertEventAsync(PeerProcess peer, int port)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var http = peer.NewClient();
        http.DefaultRequestHeaders.Accept.ParseAdd("text/event-stream");
        using var events = new StreamReader(await http.GetStreamAsync($"http://127.0.0.1:{port}/api/v1/events", timeout.Token));
        await ReadUntilAsync("data: ");
        var cid = InlineCids.Create(131, port);
        Assert.Equal(200, Post(port, $"/pins/{cid}").Status);
        await ReadUntilAsync(cid);

        async Task ReadUntilAsync(string text)
        {
            for (var line = ""; !line.Contains(text, StringComparison.Ordinal);)
                line = await events.ReadLineAsync(timeout.Token) ?? throw new EndOfStreamException($"no event with {text}");
        }
    }

    private async Task<KuboCommandResult> RunKuboAsync(int port, params string[] arguments)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        return await KuboCommand.RunAsync(_folder, ["--api", $"/ip4/127.0.0.1/tcp/{port}", .. arguments], "", timeout.Token);
    }
}
