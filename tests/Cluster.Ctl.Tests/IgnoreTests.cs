using System.Diagnostics;
using System.Text;
using Cluster.Ctl.Commands;
using Cluster.Ctl.Ignoring;
using Cluster.Fuzzing;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of <c>--ignore</c> and <c>--ignore-rules-path</c>, and of the notes about what an upload does not use.</summary>
public sealed class IgnoreTests : IDisposable
{
    private static readonly string Added = StubPeer.Stream(["""{"name":"d","cid":"QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP"}"""]);

    private readonly string _folder = Directory.CreateTempSubdirectory("ignore-").FullName;

    public IgnoreTests()
    {
        foreach (var name in new[] { ".env", "#c", "B", "a/a/b", "a/b/a", "a/b/x.log", "a/c ", "b", "c++/a", "keep.log", "x.log" })
        {
            Directory.CreateDirectory(Path.GetDirectoryName($"{Tree}/{name}")!);
            File.WriteAllText($"{Tree}/{name}", name);
        }
    }

    private string Tree => $"{_folder}/d";

    private string RuleFile => $"{_folder}/rules";

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public void Random_rules_leave_out_what_Git_ignores()
    {
        var random = new Random(7);
        string Pick(params string[] choices) => choices[random.Next(choices.Length)];
        string Name() => Pick("a", "a", "b", "*", "**", "?", "*.log", "[a-c]", "[!a]*", "c++", @"\#c", "#c", @"c\ ", "b ", "*e*.l?g");
        RunGit("init", "-q");
        for (var i = 0; i < 200; i++)
        {
            var lines = Enumerable.Range(0, 3).Select(_ => Pick("", "", "!") + Pick("", "", "/")
                + string.Join('/', Enumerable.Range(0, random.Next(1, 4)).Select(_ => Name())) + Pick("", "", "/")).ToList();
            File.WriteAllLines(RuleFile, lines);
            var filter = new UploadFilter { IncludesHidden = true, Rules = [.. lines.Select(IgnoreRule.Parse).OfType<IgnoreRule>()] };

            var files = FolderWalk.List(Tree, "", filter).Where(file => file.Status.Kind == FileKind.Regular);

            var kept = string.Concat(files.Select(file => file.Name[1..] + "\n"));
            Assert.True(kept == RunGit("ls-files", "--others", "--exclude-from", RuleFile), string.Join(" | ", lines));
        }
    }

    [Fact]
    public void Fuzzed_rules_are_usable_or_rejected() => FuzzRunner.Run(
        data =>
        {
            var line = Encoding.UTF8.GetString(data);
            var error = Record.Exception(() => IgnoreRule.Parse(line)?.Matches(["a", new string('a', 255)], isDirectory: true));
            Assert.True(error is null or FormatException, $"{error}");
        },
        [[.. @"!/a/**/[!b-d\]]?\ "u8], [.. "*a*a*a*a*a*a*a*a*b/"u8]],
        3000,
        33);

    [Theory]
    [InlineData("utf-8", "\r\n")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-8", "\r")]
    public async Task What_the_user_excludes_is_neither_sent_nor_mentioned(string encoding, string lineEnd)
    {
        File.WriteAllText(RuleFile, "*.log\n.env\n?\n".ReplaceLineEndings(lineEnd), Encoding.GetEncoding(encoding));
        await using var peer = new StubPeer(Added);

        var run = await TerminalRun.InProcessAsync(peer, $"add -rQn x --ignore !keep.log --ignore-rules-path {RuleFile} {Tree}", null);

        Assert.Equal((0, ""), (run.Exit, run.Error));
        Assert.Contains("&name=x&", peer.Requests.Single());
        var names = peer.Requests.Single().Split("filename=\"").Skip(1).Select(part => Uri.UnescapeDataString(part.Split('"')[0]));
        Assert.Equal(["d", "d/#c", "d/c++", "d/keep.log"], names);
    }

    [Theory]
    [InlineData("--enc json add -r", 0, "^$")]
    [InlineData(@"add -r --ignore a\b", 1, "Write / between directories")]
    [InlineData("add -r --ignore-rules-path /absent", 1, "--ignore-rules-path /absent: ")]
    [InlineData("add -r --profile unixfs", 1, "give unixfs-v1-2025 or unixfs-v0-2015")]
    [InlineData("add -r --profile unixfs-v1-2025 -s rabin", 1, "leave --chunker out")]
    public async Task Standard_error_has_mistakes_but_no_note_beside_JSON(string command, int exit, string error)
    {
        await using var peer = new StubPeer(Added);

        var run = await TerminalRun.InProcessAsync(peer, $"{command} {Tree}", null);

        Assert.Equal(exit, run.Exit);
        Assert.Matches(error, run.Error);
    }

    [Fact]
    public async Task Publishing_obeys_the_rules_and_warns_of_those_for_another_host()
    {
        File.WriteAllText($"{_folder}/netlify.toml", "[build]\r\n[[redirects]]\r\n", Encoding.Unicode);
        var site = StubPeer.Json("""{"id":"1","name":"docs","upload":{"name":"site docs","ttl":"86400s"}}""");
        await using var peer = new StubPeer(site, Added, StubPeer.Json("{}"));

        var run = await TerminalRun.InProcessAsync(peer, $"sites publish --ignore x.log docs {Tree}/", null);

        Assert.Contains("keep.log", peer.Requests.ElementAt(1));
        Assert.DoesNotContain("x.log", peer.Requests.ElementAt(1));
        Assert.Contains("note: left out .env.", run.Error);
        Assert.Contains($"note: {_folder}/netlify.toml: its rules have no effect", run.Error);
    }

    private string RunGit(params string[] arguments)
    {
        string[] all = ["-C", Tree, "--git-dir", $"{_folder}/git", "--work-tree", Tree, .. arguments];
        using var git = Process.Start(new ProcessStartInfo("git", all) { RedirectStandardOutput = true })!;
        var output = git.StandardOutput.ReadToEnd();
        git.WaitForExit();
        Assert.Equal(0, git.ExitCode);
        return output;
    }
}
