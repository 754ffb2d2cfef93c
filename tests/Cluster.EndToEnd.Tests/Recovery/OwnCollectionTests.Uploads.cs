using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using static Cluster.EndToEnd.Tests.Recovery.CollectingClient;

namespace Cluster.EndToEnd.Tests.Recovery;

// The connector is stopped while it writes the files of an upload. Kubo then pins the same blocks for another client, and so relies on
// files that have their names but not their second sync.
public sealed partial class OwnCollectionTests
{
    private const int UploadedChunks = 100;
    private const int UploadedChunkBytes = 8192;

    [MountTheory]
    [InlineData("cluster-connect")]
    [InlineData("ipfs")]
    [InlineData(Power)]
    [InlineData("cluster-tracker")]
    [InlineData("cluster-consens")]
    [InlineData("cluster-gateway")]
    [InlineData("cluster-monitor")]
    [InlineData(Supervisor)]
    public async Task Nothing_acknowledged_is_lost_to_a_fault_while_an_upload_names_its_files(string victim)
    {
        await CreateAsync();
        await RecoverAsync();
        foreach (var renames in (int[])[1, UploadedChunks + 1])
            await StrikeUploadAsync(renames, victim);
    }

    private async Task StrikeUploadAsync(int renames, string victim)
    {
        var earlier = RandomNumberGenerator.GetBytes(UploadedChunks * UploadedChunkBytes);
        var earlierCid = await UploadAsync(earlier);
        var content = RandomNumberGenerator.GetBytes(UploadedChunks * UploadedChunkBytes);
        Task<string> upload;
        string pinnedCid;
        await using (var connector = await SteppedProcess.AttachAsync(_peer.Services()["cluster-connect"]))
        {
            // A rename into a new shard fails once, so the files are counted by their names.
            HashSet<string> renamed = [];
            upload = UploadAsync(content);
            await connector.RunUntilAsync(call =>
                call.Contains("rename") && call.Contains("/.incoming/") && renamed.Add(call.Split('"')[1]) && renamed.Count == renames);
            var added = await CallAsync(HttpMethod.Post, new(Kubo, $"add?cid-version=1&chunker=size-{UploadedChunkBytes}"), content[..^1]);
            pinnedCid = (string)JsonNode.Parse(added)!["Hash"]!;
            await StrikeAsync(victim);
        }

        var error = await Record.ExceptionAsync(() => upload);
        Assert.True(error is null or HttpRequestException or SocketException, error?.ToString());
        output.WriteLine($"after {renames} renames: {error?.Message ?? "acknowledged"}");
        await RecoverAsync();
        Assert.Equal(earlier, await ReadAsync(Kubo, earlierCid));
        Assert.Equal(content[..^1], await ReadAsync(Kubo, pinnedCid));
        Assert.Equal(content, await ReadAsync(Kubo, error is null ? await upload : await UploadAsync(content)));
        await Eventually.HoldsAsync(() => Directory.GetFiles(Path.Combine(Trash, "..", ".incoming")).Length == 0);
        Assert.DoesNotContain("was corrupt", await CallAsync(HttpMethod.Post, new(Kubo, "repo/verify")));
    }

    private async Task<string> UploadAsync(byte[] content)
    {
        var target = $"add?cid-version=1&chunker=size-{UploadedChunkBytes}&stream-channels=false";
        return (string)JsonNode.Parse(await CallAsync(HttpMethod.Post, new(_peer.Rest, target), content))![0]!["cid"]!;
    }
}
