using System.Diagnostics;
using System.Text.Json.Nodes;
using Cluster.Testing.LocalIpfs;

namespace Cluster.EndToEnd.Tests;

/// <summary>A peer started on the folder of a v1.1.6 peer (<c>tests/data/golden/files/folders</c>).</summary>
[Trait("Category", "EndToEnd")]
public sealed class TakeoverTests
{
    [Fact]
    public async Task A_peer_continues_with_the_pinset_of_v1_1_6()
    {
        var samples = GoldenFiles.GetCommittedPath("files", "folders");
        var folder = Directory.CreateTempSubdirectory("takeover-");
        using (var tar = Process.Start("tar", ["-xJf", Path.Combine(samples, "pebble.tar.xz"), "-C", folder.FullName]))
            await tar.WaitForExitAsync();
        var expected = (await File.ReadAllLinesAsync(Path.Combine(samples, "pebble.jsonl"))).Order(StringComparer.Ordinal).ToArray();

        await using var ipfs = await IpfsDaemon.StartAsync();
        await using (var peer = await PeerProcess.OpenAsync(folder.FullName, ipfs.ApiMultiaddress))
        {
            await peer.StartDaemonAsync();
            Assert.Contains("took over 5 pins of v1.1.6 from ", peer.Log, StringComparison.Ordinal);
            Assert.Equal(expected, await AllocationsAsync(peer));

            // A pin from before is unpinned, and stays so.
            var cid = JsonNode.Parse(expected[0])!["cid"]!.GetValue<string>();
            (await peer.Http.DeleteAsync(new Uri($"pins/{cid}", UriKind.Relative))).EnsureSuccessStatusCode();
            Assert.Equal(0, await peer.StopDaemonAsync());
            await peer.StartDaemonAsync();
            Assert.Equal(expected[1..], await AllocationsAsync(peer));
        }
    }

    private static async Task<string[]> AllocationsAsync(PeerProcess peer)
    {
        var body = await peer.Http.GetStringAsync(new Uri("allocations", UriKind.Relative));
        return [.. body.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order(StringComparer.Ordinal)];
    }
}
