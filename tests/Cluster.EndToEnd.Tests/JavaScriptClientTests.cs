using System.Diagnostics;
using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>Runs v1.1.6's JavaScript clients unchanged: each recorded call must return the recorded result.</summary>
[Trait("Category", "Golden")]
[Trait("Category", "Long")]
public sealed class JavaScriptClientTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(10);
    private static readonly string Folder = Path.Combine(PublishedPrograms.Repository, "tests", "support", "js-clients");

    [Fact]
    public async Task The_nftstorage_client_works_unchanged()
    {
        var recording = GoldenFiles.GetPath("kubo", "js-clients", "nftstorage-ipfs-cluster.json");
        await NpmInstaller.EnsureAsync(Folder);
        await using var cluster = await ClusterBuilder.DefaultPeers().StartAsync();
        var peer = cluster.Peer;
        var (code, text) = await RunAsync("node", ["nftstorage.mjs", recording, peer.Rest.ToString()]);
        output.WriteLine(text);
        Assert.True(code == 0, $"{text}\n{peer.Log}");
    }

    [Theory]
    [InlineData("kubo-rpc-client")]
    [InlineData("ipfs-http-client")]
    public async Task Clients_of_IPFS_daemons_work_unchanged_with_the_IPFS_proxy(string client)
    {
        var recording = GoldenFiles.GetCommittedPath("kubo", "js-clients", client + ".json");
        await NpmInstaller.EnsureAsync(Folder);
        await using var cluster = await ClusterBuilder.DefaultPeers().StartAsync();
        var peer = cluster.Peer;
        var (code, text) = await RunAsync("node", ["ipfs-proxy.mjs", client, peer.Proxy.ToString().TrimEnd('/'), recording]);
        output.WriteLine(text);
        Assert.True(code == 0, $"{text}\n{peer.Log}");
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
