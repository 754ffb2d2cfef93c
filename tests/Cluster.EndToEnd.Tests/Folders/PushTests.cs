using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using Cluster.EndToEnd.Tests.Content;
using Cluster.EndToEnd.Tests.Deltas;
using Cluster.Testing.LocalIpfs;
using static Cluster.EndToEnd.Tests.Content.IpfsContent;

namespace Cluster.EndToEnd.Tests.Folders;

/// <summary><c>folder push</c> through a load balancer, and the modes and dates of <c>add</c> and <c>folder put</c>.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class PushTests(BalancedCluster peers) : IClassFixture<BalancedCluster>
{
    private const string Preserve = "--preserve-mode --preserve-mtime";

    [NginxFact]
    public async Task Modes_and_dates_give_the_cids_of_kubo()
    {
        peers.Write("dated/.hidden", [1]);
        peers.Write("dated/empty", []);
        peers.Write("dated/sub/one-block", CreateFile(262_144));
        peers.Write("dated/sub/large", CreateFile());
        for (var i = 0; i < 1100; i++)
            peers.Write($"dated/wide/{i:D222}", []);
        File.CreateSymbolicLink(GetPath("dated/link"), "sub/large");
        File.SetUnixFileMode(GetPath("dated/.hidden"), (UnixFileMode)0b100_111_101_101);
        File.SetUnixFileMode(GetPath("dated/sub"), (UnixFileMode)0b011_111_111_101);
        File.SetLastWriteTimeUtc(GetPath("dated/empty"), DateTime.UnixEpoch);
        File.SetLastWriteTimeUtc(GetPath("dated/sub/large"), DateTime.UnixEpoch.AddSeconds(-1000.5));
        await RunKuboAsync("init --profile=test");
        var whole = await HashWithKuboAsync(Preserve, "dated");

        Assert.Equal(whole, (string?)(await PushAsync(peers.AdminKey, "dated dated"))["cid"]);
        Assert.Equal(whole, await RunAsync($"add -r -H -Q --no-pin --local {Preserve} dated"));
        foreach (var options in (string[])["--preserve-mode", "--preserve-mtime -w", $"--cid-version 1 {Preserve}"])
            Assert.Equal(await HashWithKuboAsync(options, "dated/sub"), await RunAsync($"add -r -Q --no-pin --local {options} dated/sub"));
        Assert.Equal(
            await HashWithKuboAsync($"--trickle {Preserve}", "dated/sub"),
            BalancedCluster.ReadCid(await RunAsync($"add -r -Q --resume --layout trickle {Preserve} dated/sub")));

        peers.Write("dated/sub/new", [2]);
        var merged = await RunAsync($"folder put -r {Preserve} dated/sub dated/");
        Assert.Equal(await HashWithKuboAsync(Preserve, "dated"), merged);

        // One entry of a large directory costs the tables on its way.
        peers.Write($"dated/wide/{7:D222}", [3]);
        await PushAsync(peers.AdminKey, "--force dated dated");
        peers.Write($"dated/wide/{8:D222}", [4]);
        var pushed = await PushAsync(peers.AdminKey, "dated dated");
        Assert.Equal(await HashWithKuboAsync(Preserve, "dated"), (string?)pushed["cid"]);
        Assert.InRange((int)pushed["sent_bytes"]!, 1, 50_000);
    }

    [NginxFact]
    public async Task A_user_pays_only_for_changes_whether_or_not_the_cache_is_lost()
    {
        var key = await peers.AddUserAsync("--max-bytes 4MB thrifty");
        peers.Write("logs/a/large", CreateFile(3_000_000));
        peers.Write("logs/b/small", [1]);
        Assert.Equal("1: 2 0 0", Describe(await PushAsync(key, "-m first --rmin 2 --rmax 2 logs logs")));
        Assert.Equal("1: 0 0 0", Describe(await PushAsync(key, "logs logs")));

        File.AppendAllText(GetPath("logs/a/large"), "more");
        Directory.Move(GetPath("logs/b"), GetPath("logs/c"));
        Assert.Contains("changed a/large", await peers.RunAsync(key, "folder push --dry-run logs logs"));
        await ExpectSmallAsync("2: 1 1 1", 130_000);
        File.Move(GetPath("logs/a/large"), GetPath("logs/c/moved"));
        await ExpectSmallAsync("3: 1 0 1", 1000);
        Directory.Delete(GetPath("cache"), recursive: true);
        peers.Write("logs/c/small", [2]);
        await ExpectSmallAsync("4: 0 1 0", 1000);
        await peers.ExpectUsageAsync("thrifty", 3_000_000, 3_200_000);

        var versions = JsonNode.Parse(await peers.RunAsync(key, "--enc json folder versions logs"))!["versions"]!.AsArray();
        Assert.Equal("""["a/large","c/moved"]""", versions[1]!["paths"]!.ToJsonString());
        Assert.Equal("first", (string?)versions[^1]!["message"]);

        // The upload shares blocks with the folder, and must not cost a second whole one when it is linked.
        await peers.RunAsync(key, $"folder put {Preserve} logs/c/small logs/twin");
        peers.Write("logs/huge", CreateFile(2_000_000));
        await ExpectAsync(key, "folder push --force logs logs", 2, "quota exceeded");

        async Task ExpectSmallAsync(string expected, int maxBytes)
        {
            var pushed = await PushAsync(key, "logs logs");
            Assert.Equal(expected, Describe(pushed));
            Assert.InRange((int)pushed["sent_bytes"]!, 1, maxBytes);
        }
    }

    [NginxFact]
    public async Task A_push_undoes_no_change_of_another_client_unless_it_is_forced()
    {
        var key = peers.AdminKey;
        peers.Write("team/mine", [1]);
        peers.Write("theirs", [2]);
        await PushAsync(key, "--rmin 1 --rmax 1 team team/part");
        await RunAsync("folder put theirs team/");

        // A change beside the pushed path does no harm, even if it arrives during the push.
        peers.Write("team/mine", [3]);
        const string Stronger = "folder push --rmin 2 --rmax 2 --metadata k=v team team/part";
        var raced = await peers.RunWithFaultAsync(key, Stronger, UploadStep.BeforeRoot, _ => RunAsync("folder mkdir team/new"));
        Assert.Contains("Made version 4", raced.Output);
        Assert.Matches("new/\n.*part/\n.*theirs", await RunAsync("ls team"));
        Assert.Matches(@"2--2.*Metadata: yes", await RunAsync($"pin ls {BalancedCluster.ReadCid(raced.Output)}"));

        peers.Write("team/mine", [4]);
        raced = await peers.RunWithFaultAsync(
            key, "folder push team team/part", UploadStep.BeforeRoot, _ => RunAsync("folder put theirs team/part/"));
        Assert.Contains("would undo what others have changed in team/part since the last one: theirs (version 5", raced.Output);
        Directory.Delete(GetPath("cache"), recursive: true);
        await ExpectAsync(key, "folder push team team/part", 1, "would undo");
        Assert.Equal("6: 0 1 1", Describe(await PushAsync(key, "--force team team/part")));

        File.Delete(GetPath("team/mine"));
        Directory.CreateDirectory(GetPath("team/lost+found"));
        await ExpectAsync(key, "folder push team team/part", 1, "has no files");
        Assert.Equal("7: 0 0 1", Describe(await PushAsync(key, "--force team team/part")));
    }

    [NginxFact]
    public async Task A_first_push_only_adds_unless_it_is_forced()
    {
        var key = peers.AdminKey;
        peers.Write("taken/kept", [1]);
        peers.Write("stranger/own", [2]);
        await PushAsync(key, "taken taken");

        await ExpectAsync(key, "folder push stranger taken", 1, "this directory: kept. Nothing was pushed");
        await RunAsync("folder pull taken successor");
        peers.Write("successor/more", [3]);
        Assert.Equal("2: 1 0 0", Describe(await PushAsync(key, "successor taken")));
        Assert.Equal("3: 1 0 2", Describe(await PushAsync(key, "--force stranger taken")));
    }

    [NginxFact]
    public async Task A_foreign_change_of_an_unreadable_file_is_not_undone_by_a_later_push()
    {
        var key = peers.AdminKey;
        peers.Write("joint/secret", "mine"u8.ToArray());
        peers.Write("edit/secret", "theirs"u8.ToArray());
        await PushAsync(key, "joint joint");
        await RunAsync("folder put edit/secret joint/");
        File.SetUnixFileMode(GetPath("joint/secret"), UnixFileMode.None);
        for (byte night = 0; night < 2; night++)
        {
            peers.Write("joint/daily", [night]);
            var (code, output) = await RunWithoutPrivilegesAsync("folder push joint joint");
            Assert.True(code == 3, output);
        }

        File.SetUnixFileMode(GetPath("joint/secret"), UnixFileMode.UserRead);
        await ExpectAsync(key, "folder push joint joint", 1, "since the last one: secret (version 2");
        Directory.Delete(GetPath("cache"), recursive: true);
        await ExpectAsync(key, "folder push joint joint", 1, "since the last one: secret (version 2");
        Assert.Equal("theirs", await RunAsync("cat joint/secret"));
        Assert.Equal("5: 0 1 0", Describe(await PushAsync(key, "--force joint joint")));
    }

    [NginxFact]
    public async Task A_foreign_change_that_a_forced_push_had_to_keep_is_not_undone_by_a_later_push()
    {
        var key = peers.AdminKey;
        foreach (var name in (string[])["secret", "open"])
        {
            peers.Write($"forced/{name}", "mine"u8.ToArray());
            peers.Write($"rival/{name}", "theirs"u8.ToArray());
        }

        await PushAsync(key, "forced forced");
        await RunAsync("folder put rival/secret rival/open forced/");
        File.SetUnixFileMode(GetPath("forced/secret"), UnixFileMode.None);
        foreach (var command in (string[])["folder push --force forced forced", "folder push forced forced"])
        {
            File.AppendAllText(GetPath("forced/open"), "more");
            var (code, output) = await RunWithoutPrivilegesAsync(command);
            Assert.True(code == 3, output);
        }

        File.SetUnixFileMode(GetPath("forced/secret"), UnixFileMode.UserRead);
        await ExpectAsync(key, "folder push forced forced", 1, "since the last one: secret (version 2");
        Directory.Delete(GetPath("cache"), recursive: true);
        await ExpectAsync(key, "folder push forced forced", 1, "since the last one: secret (version 2");
        Assert.Equal("theirs", await RunAsync("cat forced/secret"));
    }

    [NginxFact]
    public async Task What_cannot_be_read_keeps_its_earlier_entry_with_and_without_the_cache()
    {
        peers.Write("locked/secret", "old"u8.ToArray());
        peers.Write("locked/closed/inner", "inner"u8.ToArray());
        await PushAsync(peers.AdminKey, "locked locked");
        peers.Write("locked/secret", "new"u8.ToArray());
        peers.Write("locked/never", [1]);
        foreach (var name in (string[])["secret", "never", "closed"])
            File.SetUnixFileMode(GetPath($"locked/{name}"), UnixFileMode.None);

        foreach (var night in (string[])["first", "second", "third"])
        {
            peers.Write($"locked/{night}", [1]);
            if (night == "second")
                Directory.Delete(GetPath("cache"), recursive: true);
            var (code, output) = await RunWithoutPrivilegesAsync("folder push locked locked");

            Assert.True(code == 3, output);
            Assert.Contains("kept the earlier closed: permission denied", output);
            Assert.Contains("kept the earlier secret: permission denied", output);
            Assert.Contains("skipped never: permission denied", output);
            Assert.Contains("1 new, 0 changed, 0 removed", output);
            Assert.Equal("old", await RunAsync("cat locked/secret"));
            Assert.Equal("inner", await RunAsync("cat locked/closed/inner"));
        }

        File.SetUnixFileMode(GetPath("locked/closed"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
    }

    [NginxFact]
    [Trait("Category", "Long")]
    public async Task A_killed_push_continues_with_its_pieces_and_makes_one_version()
    {
        var key = await peers.AddUserAsync("--max-bytes 14MB unsteady");
        var version = 0;
        foreach (var step in (UploadStep[])[UploadStep.BeforeRoot, UploadStep.BeforeLastResponse])
        {
            peers.Write($"video/{++version}", CreateFile(6_000_000));
            await peers.RunWithFaultAsync(key, "folder push video video", step, BalancedCluster.KillAsync);
            if (step == UploadStep.BeforeLastResponse)
                peers.Write("video/later", [(byte)version++]);

            var pushed = await PushAsync(key, "video video");
            Assert.Equal(version, (int)pushed["version"]!);
            Assert.InRange((int)pushed["sent_bytes"]!, 1, 10_000);
        }

        await peers.UntilAsync(async () => !(await peers.RunAsync(key, "uploads ls")).Contains("unsteady"));
        await peers.ExpectUsageAsync("unsteady", 12_000_000, 12_100_000);
        var root = (string)(await PushAsync(key, "video video"))["cid"]!;
        Assert.InRange(await peers.CountCopiesAsync($"{root}/2", File.ReadAllBytes(GetPath("video/2"))), 2, 3);
    }

    [NginxFact]
    public async Task A_night_without_changes_sends_the_block_that_a_scrub_has_found_lost()
    {
        var lost = peers.Write("rotten/lost", CreateFile(1000));
        peers.Write("rotten/sound", CreateFile(2_000_000));
        var root = (string)(await PushAsync(peers.AdminKey, "--rmin 2 --rmax 2 rotten rotten"))["cid"]!;
        var block = await RunAsync($"add -Q --no-pin --local {Preserve} rotten/lost");
        foreach (var path in peers.Cluster.Members.Select(member => member.Ipfs.GetBlockFile(block)).Where(File.Exists))
            File.WriteAllBytes(path, new byte[100]);
        await peers.TryRunAsync(peers.AdminKey, $"scrub {root}");

        var pushed = await PushAsync(peers.AdminKey, "rotten rotten");

        Assert.Equal("1: 0 0 0", Describe(pushed));
        Assert.InRange((int)pushed["sent_bytes"]!, 1000, 10_000);
        await RunAsync($"scrub {root}");
        Assert.Equal(2, await peers.CountCopiesAsync($"{root}/lost", lost));
    }

    private static string Describe(JsonNode pushed) => $"{pushed["version"]}: {pushed["new"]} {pushed["changed"]} {pushed["removed"]}";

    private string GetPath(string path) => Path.Join(peers.Folder, path);

    private Task<string> RunAsync(string command) => peers.RunAsync(peers.AdminKey, command);

    private async Task<JsonNode> PushAsync(string key, string arguments) =>
        JsonNode.Parse(await peers.RunAsync(key, $"--enc json folder push {arguments}"))!;

    private async Task ExpectAsync(string key, string command, int exitCode, string text)
    {
        var (code, output) = await peers.TryRunAsync(key, command);
        Assert.True(code == exitCode && output.Contains(text), $"{command}: {code} {output}");
    }

    /// <summary>Root could read every file.</summary>
    private Task<(int ExitCode, string Output)> RunWithoutPrivilegesAsync(string command)
    {
        string[] prefix = Environment.IsPrivilegedProcess ? ["setpriv", "--bounding-set=-dac_override,-dac_read_search"] : [];
        string[] arguments = [.. prefix, PublishedPrograms.Ctl, .. peers.GetArguments(peers.AdminKey, command)];
        return PublishedPrograms.RunAsync("env", arguments, peers.Folder, peers.Variables);
    }

    private Task<string> HashWithKuboAsync(string options, string path) => RunKuboAsync($"add -r -H -Q {options} {GetPath(path)}");

    private async Task<string> RunKuboAsync(string command)
    {
        var result = await KuboCommand.RunAsync(GetPath("kubo"), command.Split(' '), "", TestContext.Current.CancellationToken);
        Assert.True(result.ExitCode == 0, result.Errors);
        return result.Output.Trim();
    }
}
