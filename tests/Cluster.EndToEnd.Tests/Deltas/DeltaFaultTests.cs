using Cluster.EndToEnd.Tests.Clusters;
using Cluster.EndToEnd.Tests.Content;
using Cluster.EndToEnd.Tests.Upgrades;
using Cluster.EndToEnd.Tests.Users;
using static Cluster.EndToEnd.Tests.Content.IpfsContent;
using static Cluster.EndToEnd.Tests.Deltas.BalancedCluster;

namespace Cluster.EndToEnd.Tests.Deltas;

/// <summary>Uploads with a base and a piece, while processes are killed, blocks are lost, or a peer is older.</summary>
[Trait("Category", "Long")]
public sealed class DeltaFaultTests(BalancedCluster peers, ReleasedProgramsFixture released)
    : IClassFixture<BalancedCluster>, IClassFixture<ReleasedProgramsFixture>
{
    private const int ChunkBytes = 256 << 10;
    private const string Add = "add -Q --cid-version 1 --rmin 2 --rmax 2";

    private IReadOnlyList<ClusterMember> Members => peers.Cluster.Members;

    [NginxFact]
    public Task A_client_that_is_killed_at_any_step_finishes_when_it_runs_again() =>
        BreakEachStepAsync("client", (client, _) => KillAsync(client), mustSucceed: _ => false);

    [NginxFact]
    public Task An_upload_survives_the_kill_of_the_gateways_at_any_step() => BreakEachStepAsync(
        "gateway",
        (_, _) =>
        {
            foreach (var member in Members)
                ProcessTable.Signal(member.Peer.Services()["cluster-gateway"], ProcessTable.SigKill);
            return Task.CompletedTask;
        },
        mustSucceed: _ => true);

    [NginxFact]
    public Task An_upload_survives_the_kill_of_a_holder_or_can_be_continued() => BreakEachStepAsync(
        "holder",
        (_, holder) => Task.WhenAll(holder.Ipfs.KillAsync(), holder.Peer.KillDaemonAsync()),
        mustSucceed: step => step != UploadStep.AfterRoot);

    [NginxFact]
    public async Task A_block_that_the_base_has_lost_everywhere_is_sent_again()
    {
        var first = peers.Write("lost", CreateFile());
        var earlier = await peers.RunAsync(peers.AdminKey, $"{Add} lost");
        var leaf = await Members[0].Ipfs.AddFileAsync(first[..ChunkBytes], "only-hash=true&cid-version=1");
        foreach (var file in Members.Select(member => member.Ipfs.GetBlockFile(leaf)).Where(File.Exists))
            File.Delete(file);

        var second = peers.Write("lost", [.. first, 1]);
        var output = await peers.RunAsync(peers.AdminKey, $"{Add} --base {earlier} lost");
        Assert.Matches("is damaged|could not complete the content from its base", output);

        Assert.InRange(await peers.CountCopiesAsync(ReadCid(output), second), 2, 3);
    }

    [NginxFact]
    public async Task A_piece_that_rots_between_two_runs_is_sent_again()
    {
        const string Resume = $"{Add} --resume rotting";
        var file = peers.Write("rotting", CreateFile(260 * ChunkBytes));
        await peers.RunWithFaultAsync(peers.AdminKey, Resume, UploadStep.BeforeRoot, KillAsync);
        await CorruptFirstLeafAsync(file);

        var output = await peers.RunAsync(peers.AdminKey, Resume);

        Assert.InRange(await peers.CountCopiesAsync(ReadCid(output), file), 2, 3);
    }

    [NginxFact]
    public async Task Only_a_trusted_base_is_not_hashed_again()
    {
        var file = peers.Write("mirror", CreateFile(4 * ChunkBytes));
        var root = await peers.RunAsync(peers.AdminKey, $"{Add} mirror");
        await AppendAsync("--trust-base");
        await CorruptFirstLeafAsync(file);

        Assert.InRange(ReadSent(await AppendAsync("--trust-base")), 1, 1000);
        Assert.Contains("is damaged", await AppendAsync(""));
        Assert.InRange(await peers.CountCopiesAsync(root, file), 2, 3);

        async Task<string> AppendAsync(string option)
        {
            file = peers.Write("mirror", [.. file, 1]);
            var output = await peers.RunAsync(peers.AdminKey, $"{Add} --base {root} {option} mirror");
            root = ReadCid(output);
            return output;
        }
    }

    [NginxFact]
    public async Task A_holder_of_the_last_release_proves_its_copy_of_a_delta()
    {
        const string Resume = "add -Q --resume --rmin 3 --rmax 3 --cid-version 1 -s size-512 mixed";
        await using var cluster = await ClusterBuilder.Peers(3).WithKeys().WithRelease(released.Service).StartAsync();
        await ReleasedProgramsFixture.UpgradeAllButLastAsync(cluster);
        var older = cluster.Peers[2];
        var key = await cluster.Peer.AddUserAsync(cluster.AdminKey, "mixed");
        await peers.UntilAsync(async () => (await peers.TryRunAsync(key, "users ls --me", older.RestPort)).Output.Contains("mixed"));
        var bytes = peers.Write("mixed", CreateFile(100 * 512));
        var earlier = ReadCid(await peers.RunAsync(key, Resume, older.RestPort));

        bytes = peers.Write("mixed", [.. bytes, 1]);
        var output = await peers.RunAsync(key, Resume.Replace("--resume", $"--base {earlier}"), cluster.Peer.RestPort);

        Assert.True(ReadSent(output) < 10_000, output);
        Assert.Equal(3, await cluster.Members.Select(static member => member.Ipfs).CountCopiesAsync(ReadCid(output), bytes));
    }

    [NginxFact]
    public async Task A_version_on_a_damaged_base_is_whole_whether_or_not_the_damage_is_known()
    {
        await peers.PublishOverDamageAsync("unnoticed", isChanged: true, isScrubbed: false);
        await peers.PublishOverDamageAsync("noticed", isChanged: true, isScrubbed: true);
        await peers.PublishOverDamageAsync("same", isChanged: false, isScrubbed: true);
    }

    [NginxFact]
    public async Task Ten_versions_of_72_MB_fit_a_quota_of_200_MB_also_from_CAR_files()
    {
        var key = await peers.AddUserAsync("--max-bytes 200MB designer");
        await peers.RunAsync(peers.AdminKey, "sites add --owner designer --rmin 2 --rmax 2 shop");
        var (video, root) = (peers.Write("shop/video", CreateFile(72_000_000)), "");
        for (var version = 1; version <= 10; version++)
        {
            peers.Write("shop/index.html", CreateFile(100));
            var arguments = version == 10 ? $"--car {await PackAsync()} shop" : "shop shop";
            var output = await peers.RunAsync(key, $"sites publish {arguments}");
            Assert.True(version == 1 || ReadSent(output) < 1000, output);
            root = ReadCid(output);
        }

        await peers.ExpectUsageAsync("designer", video.Length, video.Length + 30_000);
        Assert.Equal(2, await peers.CountCopiesAsync($"{root}/video", video));

        async Task<string> PackAsync()
        {
            var cid = await peers.RunAsync(peers.AdminKey, "add -r -Q --cid-version 1 --local --no-pin shop", Members[0].Peer.RestPort);
            using var car = await Members[0].Peer.Http.PostAsync(new Uri(Members[0].Ipfs.ApiUri, $"dag/export?arg={cid}"), null);
            peers.Write("shop.car", await car.Content.ReadAsByteArrayAsync());
            return "shop.car";
        }
    }

    [NginxFact]
    public async Task A_base_and_a_piece_work_in_Raft_mode_for_a_user_and_an_administrator()
    {
        await using var cluster = await RaftSteps.Describe(2).StartAsync();
        var raft = cluster.Peers;
        var admin = await raft[0].AddUserAsync("", "--role admin root");
        foreach (var key in (string[])[admin, await raft[0].AddUserAsync(admin, "--max-bytes 300MB anna")])
        {
            var first = peers.Write("raft", CreateFile(40 * ChunkBytes));

            // The members share one IPFS daemon, so the command also notes that the content has a single copy.
            var earlier = ReadCid(await peers.RunAsync(key, "add -Q raft", raft[0].RestPort));
            var second = peers.Write("raft", [.. first, .. CreateFile(1025 * ChunkBytes)]);
            var output = await peers.RunAsync(key, $"add -Q --base {earlier} raft", raft[1].RestPort);

            Assert.Contains("sent 269 MB of 279 MB", output);
            await peers.RunAsync(key, $"get -o {ReadCid(output)} {ReadCid(output)}", raft[0].RestPort);
            Assert.True((await File.ReadAllBytesAsync(Path.Combine(peers.Folder, ReadCid(output)))).AsSpan().SequenceEqual(second));
        }
    }

    /// <summary>Whenever the command succeeds, the file must have its copies. If it fails, running it again must succeed.</summary>
    private async Task BreakEachStepAsync(
        string name, Func<System.Diagnostics.Process, ClusterMember, Task> kill, Func<UploadStep, bool> mustSucceed)
    {
        var key = await peers.AddUserAsync(name);
        foreach (var step in Enum.GetValues<UploadStep>())
        {
            var first = peers.Write(name, CreateFile(4 * ChunkBytes));
            var earlier = await peers.RunAsync(key, $"{Add} {name}");
            await peers.Cluster.SamePinsetAsync(TimeSpan.FromMinutes(1));
            var holderId = (await Members[0].Peer.AllocationsAsync(earlier))[0];
            var second = peers.Write(name, [.. first, .. CreateFile(1030 * ChunkBytes)]);
            var command = $"{Add} --name {name}-{step} --base {earlier} {name}";

            var (code, output) = await peers.RunWithFaultAsync(key, command, step, async client =>
            {
                if (step == UploadStep.AfterRoot)
                    await Eventually.HoldsAsync(() => IsCommittedAsync($"{name}-{step}"));
                await kill(client, Members.Single(member => member.Id == holderId));
            });
            Assert.True(code == 0 || !mustSucceed(step), $"{step}: {output}\n{peers.Cluster.Logs()}");
            if (code == 0 && step < UploadStep.AfterRoot)
                Assert.InRange(await peers.CountCopiesAsync(ReadCid(output), second), 2, 3);

            await RestartAsync();
            output = code == 0 ? output : await peers.RunAsync(key, command);
            Assert.True(code == 0 || step != UploadStep.BeforeRoot || ReadSent(output) < 2_000_000, output);
            await peers.RunAsync(key, $"pin rm --no-status {earlier}");
            Assert.InRange(await peers.CountCopiesAsync(ReadCid(output), second), 2, 3);
            await peers.RunAsync(key, $"pin rm --no-status {ReadCid(output)}");
            await peers.ExpectUsageAsync(name, 0, 0);
        }
    }

    private async Task CorruptFirstLeafAsync(byte[] file)
    {
        var leaf = await Members[0].Ipfs.AddFileAsync(file[..ChunkBytes], "only-hash=true&cid-version=1");
        var paths = Members.Select(member => member.Ipfs.GetBlockFile(leaf)).Where(File.Exists).ToList();
        Assert.Equal(2, paths.Count);
        paths.ForEach(path => File.WriteAllBytes(path, CreateFile(ChunkBytes)));
    }

    private async Task<bool> IsCommittedAsync(string name) =>
        (await Members[0].Peer.LinesAsync("allocations")).Any(pin => (string?)pin["name"] == name);

    private async Task RestartAsync()
    {
        await Task.WhenAll(Members.Where(member => !member.Ipfs.IsRunning).Select(member => member.Ipfs.RestartAsync()));
        await Task.WhenAll(Members.Where(member => !member.Peer.Runs).Select(member => member.Peer.StartDaemonAsync()));
        await peers.Cluster.ConnectDaemonsAsync();
        await peers.Cluster.WaitUntilCompleteAsync();
    }
}
