using Cluster.EndToEnd.Tests.Clusters;
using Cluster.Testing.LocalIpfs;
using Ipld;

namespace Cluster.EndToEnd.Tests;

/// <summary>A client in another language, with nothing but the contracts in hand.</summary>
[Trait("Category", "EndToEnd")]
public sealed class GrpcClientTests
{
    [Fact]
    public async Task A_client_in_another_language_pins_watches_and_lists_through_the_contracts()
    {
        await using var cluster = await ClusterBuilder.DefaultPeers().StartAsync();
        var peer = cluster.Peer;
        var folder = Path.Combine(AppContext.BaseDirectory, "grpc-client");
        await NpmInstaller.EnsureAsync(folder);
        var cid = Convert.ToHexStringLower(Cid.Parse(InlineCids.Create(500, 1)).Bytes);
        var (exitCode, output) = await PublishedPrograms.RunAsync("node",
            ["client.mjs", Path.Combine(PublishedPrograms.Repository, "protos"), Path.Combine(peer.Folder, "run"), cid], folder);
        Assert.True(exitCode == 0, $"{output}\n{peer.Log}");
        foreach (var check in new[] { "pin", "watch", "list", "status", "batches", "refusal", "export", "import", "consensus health and reflection", "gateway health and reflection" })
            Assert.Contains($"ok {check}", output, StringComparison.Ordinal);
    }
}
