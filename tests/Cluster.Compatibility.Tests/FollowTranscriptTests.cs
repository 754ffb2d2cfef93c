using System.Collections;
using System.Text.Json.Nodes;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Compatibility.Tests;

/// <summary>The recorded transcripts of <c>ipfs-cluster-follow</c>, against the real programs and a real IPFS daemon.</summary>
[Trait("Category", "Golden")]
[Trait("Category", "Slow")]
public sealed class FollowTranscriptTests(ITestOutputHelper output)
{
    private const string Folders = "the state is stored in folders named after the services";

    private const string WrongOption = "a wrong option ends with exit code 1: with the 0 of v1.1.6 scripts go on as if the command had run";

    private const string ShortOption = "the help of v1.1.6 lists -c, and here it works";

    private const string OtherDaemon = "the IPFS daemon of the tests has other addresses than the recorded one";

    private const string OldBlocks = "an import has replaced the records of the follower, so a collection needs \"ipfs allow-gc\"";

    /// <summary>Steps with expected differences, and the reasons. Steps that record a fault of v1.1.6 are marked in the transcripts.</summary>
    private static readonly Dictionary<string, string> Exceptions = new()
    {
        ["run: list of f/mine"] = Folders,
        ["run --init: list of f/fresh"] = Folders,
        ["peers at a follower: stdout"] = OtherDaemon,
        ["gc at a follower: exit"] = OldBlocks,
        ["gc at a follower: stdout"] = OldBlocks,
        ["info: bad configuration: stderr"] = "the message also names the file that is no valid configuration",
        ["unknown flag: exit"] = WrongOption,
        ["unknown flag after the name: exit"] = WrongOption,
        ["--config without value: exit"] = WrongOption,
        ["-c does not work: exit"] = ShortOption,
        ["-c does not work: stdoutHas"] = ShortOption,
        ["-c does not work: stderrHas"] = ShortOption,
    };

    public static TheoryData<string> Transcripts => [.. Directory.Exists(Folder) ? Directory.GetFiles(Folder, "*.json").Order(StringComparer.Ordinal).Select(static file => Path.GetFileName(file)) : []];

    private static string Folder => GoldenFiles.GetPath("cli", "follow");

    [Theory]
    [MemberData(nameof(Transcripts))]
    public async Task The_follower_prints_and_writes_what_was_recorded(string file)
    {
        var transcript = JsonNode.Parse(await File.ReadAllTextAsync(Path.Combine(Folder, file)))!.AsObject();
        Prepare(transcript);
        var folder = Directory.CreateTempSubdirectory("transcript-");
        try
        {
            var copy = Path.Combine(folder.FullName, file);
            await File.WriteAllTextAsync(copy, transcript.ToJsonString());
            var lines = await CliReplay.PlayAsync(copy, transcript["needs"]?["ipfs"]?.GetValue<int>() ?? 0, AddContentAsync);
            foreach (var line in lines)
                output.WriteLine(line);
            Assert.Contains(lines, static line => line.Contains(" steps, ", StringComparison.Ordinal) && line.EndsWith(" 0 files skipped", StringComparison.Ordinal));
            // A difference begins with two spaces; the texts below it are indented further.
            var unexpected = lines.Where(static line => line.StartsWith("  ", StringComparison.Ordinal) && line[2] != ' '
                && !line.Contains("[recorded fault:", StringComparison.Ordinal) && !Exceptions.ContainsKey(line.Trim())).ToArray();
            Assert.True(unexpected.Length == 0, $"{unexpected.Length} differences:\n{string.Join('\n', lines)}");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>The file that the transcripts pin. The recorded daemon had it from another transcript.</summary>
    private static async Task AddContentAsync(IpfsDaemon daemon)
    {
        using var http = new HttpClient();
        using var form = new MultipartFormDataContent { { new StringContent("alpha\n"), "file", "a.txt" } };
        using var answer = await http.PostAsync(new Uri(daemon.ApiUri, "add?pin=false"), form);
        Assert.Contains("QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    /// <summary>Lets a transcript wait for what it slept for, and keeps it from addresses that are not its own.</summary>
    private static void Prepare(JsonObject transcript)
    {
        var environment = (transcript["env"] ??= new JsonObject()).AsObject();
        environment["CTL"] = CliReplay.Program("ctl");
        // A replay starts its programs in an environment of its own.
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            if (((string)variable.Key).StartsWith("DOTNET_TC_", StringComparison.Ordinal))
                environment[(string)variable.Key] = (string)variable.Value!;
        }

        var steps = transcript["steps"]!.AsArray();
        for (var i = 0; i < steps.Count; i++)
        {
            var step = steps[i]!.AsObject();
            RecordedHelp.Reduce(step);
            RecordedErrors.Relax(step);
            switch (step["name"]?.GetValue<string>())
            {
                case "info of an ipns follower":
                    // The default gateway is a port that another program may use: another one takes its place after the check of what init wrote.
                    step["files"] = new JsonObject { ["f/ipns/service.json"] = """{"source":"<deadhost>/ipns/example.net"}""" };
                    step["stdout"] = step["stdout"]!.GetValue<string>().Replace("127.0.0.1:8080", "<deadhost>", StringComparison.Ordinal);
                    break;
                case "list, online":
                    step.Remove("sleep");
                    steps.Insert(i++, new JsonObject
                    {
                        ["name"] = "before: list, online",
                        ["bin"] = "ctl",
                        ["args"] = new JsonArray("until", "1", ": PINNED ", "--host", "/unix/<dir>/f/level/api-socket", "status"),
                        ["check"] = false,
                    });
                    break;
            }
        }
    }
}
