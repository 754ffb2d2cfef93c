using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Clusters;

namespace Cluster.EndToEnd.Tests;

/// <summary>The packages for those who write programs: <c>examples/</c> are built against them, outside of the repository.</summary>
[Trait("Category", "Long")]
public sealed class NuGetPackageTests : IDisposable
{
    private readonly string folder = Directory.CreateTempSubdirectory("nuget-").FullName;

    public void Dispose() => Directory.Delete(folder, recursive: true);

    [Fact]
    public async Task Programs_built_against_the_packages_pin_and_ping()
    {
        var feed = Path.Combine(folder, "feed");
        await RunAsync(Path.Combine(PublishedPrograms.Repository, "deploy", "nuget"), [feed, "--no-build"]);
        Assert.Equal(5, Directory.GetFiles(feed, "Cluster.Micro.*.nupkg").Length);
        var pin = await BuildAsync("pin", feed);
        var ping = await BuildAsync("ping", feed);
        Assert.True(File.Exists(await BuildAsync("csharp", feed)));

        await using var cluster = await ClusterBuilder.DefaultPeers().StartAsync();
        var peer = cluster.Peer;
        Assert.EndsWith("Pinned\n", await RunAsync("dotnet", [pin, peer.Folder, InlineCids.Create(91, 0)]), StringComparison.Ordinal);
        var settings = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(peer.Folder, "service.json")))!;
        var output = await RunAsync("dotnet", [ping, $"/ip4/127.0.0.1/tcp/{peer.SwarmPort}/p2p/{peer.Id}", settings["cluster"]!["secret"]!.GetValue<string>()]);
        Assert.StartsWith($"connected to {peer.Id}\n", output, StringComparison.Ordinal);
        Assert.EndsWith(" ms\n", output, StringComparison.Ordinal);
    }

    /// <summary>Builds an example outside of the repository and returns its program.</summary>
    private async Task<string> BuildAsync(string example, string feed)
    {
        var project = Path.Combine(folder, example);
        Directory.CreateDirectory(project);
        foreach (var file in Directory.GetFiles(Path.Combine(PublishedPrograms.Repository, "examples", example)))
            File.Copy(file, Path.Combine(project, Path.GetFileName(file)));

        // What other projects have downloaded is used from there; the packages of the feed are never kept beyond this test.
        var cache = Environment.GetEnvironmentVariable("NUGET_PACKAGES") ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        await RunAsync("dotnet", ["build", project, "-v", "quiet", "-nologo", $"-p:RestoreAdditionalProjectSources={feed}", $"-p:RestorePackagesPath={folder}/packages",
            $"-p:RestoreFallbackFolders={cache}"]);
        return Path.Combine(project, "bin", "Debug", "net11.0", $"{char.ToUpperInvariant(example[0])}{example[1..]}.dll");
    }

    private async Task<string> RunAsync(string program, string[] arguments)
    {
        var (code, output) = await PublishedPrograms.RunAsync(program, arguments, folder);
        Assert.True(code == 0, output);
        return output;
    }
}
