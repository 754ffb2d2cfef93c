using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text.Json.Nodes;
using static Cluster.EndToEnd.Tests.Recovery.CollectingClient;

namespace Cluster.EndToEnd.Tests.Recovery;

// The connector is stopped at each step of a collection in turn. Clients write while it stands there, and then the fault strikes.
public sealed partial class OwnCollectionTests
{
    /// <summary>The steps in their order. Each is named after the call that the connector has just made.</summary>
    private enum Step
    {
        FirstMark,
        UploadsPaused,
        ProbeInTrash,
        SecondMark,
        FirstFileMoved,
        FirstFileReturned,
        AllFilesMoved,
        UploadsResumed,
        LastMark,
        FirstFileDeleted,
        TableRewritten,
    }

    [MountTheory]
    [InlineData("cluster-connect")]
    [InlineData("ipfs")]
    [InlineData(Power)]
    [InlineData("cluster-tracker")]
    [InlineData("cluster-consens")]
    [InlineData("cluster-gateway")]
    [InlineData("cluster-monitor")]
    [InlineData(Supervisor)]
    public async Task Nothing_acknowledged_is_lost_to_a_fault_at_any_step_of_a_collection(string victim)
    {
        await CreateAsync();
        await RecoverAsync();
        foreach (var step in Enum.GetValues<Step>())
            await StrikeAtAsync(step, victim);
    }

    private async Task StrikeAtAsync(Step step, string victim)
    {
        await Task.WhenAll(_clients.Select(static client => client.StepAsync()));
        var (wanted, unwanted) = (RandomNumberGenerator.GetBytes(8 * ChunkBytes), RandomNumberGenerator.GetBytes(8 * ChunkBytes));
        var (wantedCid, unwantedCid) = (await AddToKuboAsync(wanted, pin: false), await AddToKuboAsync(unwanted, pin: false));

        // The probes of a collection pass through the trash too, and are not among these files.
        var files = Directory.GetFiles(Path.GetDirectoryName(Trash)!, "*.data", SearchOption.AllDirectories)
            .Select(static path => Path.GetFileName(path)).ToArray();
        List<Task> work = [];
        await using (var connector = await SteppedProcess.AttachAsync(_peer.Services()["cluster-connect"]))
        {
            work.Add(CollectAsync());
            foreach (var passed in Enum.GetValues<Step>().Where(each => each == step || (each < step && each != Step.FirstFileReturned)))
            {
                // A write of another program during the move voids the batch.
                if (passed == Step.FirstFileReturned)
                    await AddToKuboAsync(wanted, pin: true);
                await connector.RunUntilAsync(call => IsCallOf(passed, call, files));
            }

            var inTrash = Directory.Exists(Trash) ? Directory.GetFiles(Trash).Length : 0;
            output.WriteLine($"{step}: {inTrash} files are in the trash");
            Assert.True(inTrash > 0 || step is < Step.FirstFileMoved or Step.FirstFileReturned or > Step.LastMark, $"{step} was missed");
            work.AddRange(_clients.Select(static client => client.StepAsync()));
            await AddToKuboAsync(wanted, pin: true);
            await StrikeAsync(victim);
        }

        await Task.WhenAll(work.Select(async task =>
        {
            // HttpClient's pool throws a bare SocketException if a connection is closed immediately after it was made.
            var error = await Record.ExceptionAsync(() => task);
            Assert.True(error is null or HttpRequestException or SocketException, $"{step}: {error}");
            if (error is not null)
                output.WriteLine($"{step}: {error.Message}");
        }));
        await RecoverAsync();
        Assert.Equal(wanted, await ReadAsync(Kubo, wantedCid));
        Assert.NotEqual(unwanted, await ReadAsync(Kubo, unwantedCid));
    }

    private static bool IsCallOf(Step step, string call, string[] files)
    {
        var isOfBlock = files.Any(call.Contains);
        var (isRename, leavesTrash) = (call.Contains("rename"), call.Split('"') is [_, var from, ..] && from.Contains("/.trash/"));
        return step switch
        {
            Step.FirstMark or Step.SecondMark or Step.LastMark => call.Contains("pin/ls?"),
            Step.UploadsPaused or Step.UploadsResumed => call.Contains("diag/cmds/set-time"),
            Step.ProbeInTrash => isRename && call.Contains("/.trash/"),
            Step.FirstFileMoved => isRename && isOfBlock && !leavesTrash,
            Step.FirstFileReturned => isRename && isOfBlock && leavesTrash,
            Step.AllFilesMoved => call.Contains("diag/cmds"),
            Step.FirstFileDeleted => call.Contains("unlink") && isOfBlock,
            _ => call.Contains("/block-table/"),
        };
    }

    private async Task<string> AddToKuboAsync(byte[] content, bool pin)
    {
        var added = await CallAsync(HttpMethod.Post, new(Kubo, $"add?cid-version=1&chunker=size-{ChunkBytes}&pin={pin}"), content);
        return (string)JsonNode.Parse(added)!["Hash"]!;
    }
}
