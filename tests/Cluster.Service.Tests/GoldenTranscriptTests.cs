using System.Diagnostics;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Service.Tests;

/// <summary>
/// Replays the recorded command lines of v1.1.6 with the tool that lies beside them, and compares. Every transcript that is found
/// is run.
/// </summary>
[Trait("Category", "Golden")]
public sealed partial class GoldenTranscriptTests
{
    private const string FileNamed = "the message also names the file that is no valid configuration";

    private const string WrongOption = "a wrong option ends with exit code 1: with the 0 of v1.1.6 scripts go on as if the command had run";

    /// <summary>Steps that differ for a reason: file and step.</summary>
    private static readonly Dictionary<(string File, string Step), string> differing = new()
    {
        [("init.json", "source url with a secret option")] =
            "the same fault as in the step \"source url\", where it is marked: v1.1.6 says that it writes a peerstore and does not; here it is written",
        [("state-crdt.json", "export after half an import")] =
            "the same fault as in the step \"the state after a bad import\", where it is marked: the old pinset is lost; here it stays",
        [("state-crdt.json", "export of sparse objects")] = "what an entry leaves out gets the defaults, so that a peer holds it",
        [("help.json", "unknown global flag")] = WrongOption,
        [("help.json", "unknown flag")] = WrongOption,
        [("help.json", "unknown init flag")] = WrongOption,
        [("help.json", "missing value")] = WrongOption,
        [("help.json", "bad boolean")] = WrongOption,
        [("help.json", "bad integer")] = WrongOption,
        [("state-crdt.json", "state export with an unknown flag")] = WrongOption,
        [("daemon-errors.json", "empty service.json")] = FileNamed,
        [("daemon-errors.json", "an array")] = FileNamed,
        [("daemon-errors.json", "wrong type")] = FileNamed,
        [("init.json", "several arguments")] = "the same fault: the peerstore of a sourced configuration is written, and its path told",
    };

    /// <summary>Steps that wait for what is not there yet, up to a minute each: left out.</summary>
    private static readonly Dictionary<(string File, string Step), string> waiting = new()
    {
        [("daemon.json", "raft, bootstrap to a dead peer")] = "it would wait for the dead peer until it is killed",
    };

    /// <summary>Intended differences in steps of daemons.</summary>
    private static readonly (Regex Difference, string Reason)[] differingDaemons =
    [
        (FolderDifference(), "the state lies in folders of its own form, named after the services that own them"),
    ];

    public static TheoryData<string> WithoutDaemon => Transcripts(needsDaemon: false);

    public static TheoryData<string> WithDaemon => Transcripts(needsDaemon: true);

    [Theory]
    [MemberData(nameof(WithoutDaemon))]
    public Task Commands_print_and_write_the_same_as_v1_1_6(string file) => ReplayAsync(file, ServiceProcessFixture.Program, ipfs: null);

    [Theory]
    [MemberData(nameof(WithDaemon))]
    [Trait("Category", "Slow")]
    public async Task Daemons_start_log_and_stop_as_v1_1_6_does(string file)
    {
        var program = Path.Combine(ServiceProcessFixture.BuiltPrograms, "ipfs-cluster-service");
        Assert.True(File.Exists(program), $"{program} is missing: run ./build first.");
        await using var ipfs = await IpfsDaemon.StartAsync();
        await ReplayAsync(file, program, ipfs.ApiMultiaddress);
    }

    private static async Task ReplayAsync(string file, string program, string? ipfs)
    {
        if (file.Length == 0)
        {
            // Of this repository's own there are both kinds.
            Assert.True(GoldenFiles.AreReplaced);
            return;
        }

        var tool = GoldenFiles.GetPath("cli", "replay.mjs");
        var transcript = await PreparedAsync(file);
        using var ports = PortReservation.Take();
        var start = new ProcessStartInfo("node", [tool, "--service", program, "--ports", $"{ports.First}-{ports.First + PortReservation.Size - 1}", .. ipfs is null ? Array.Empty<string>() : ["--ipfs", ipfs], transcript])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var replay = Process.Start(start)!;
        var output = replay.StandardOutput.ReadToEndAsync();
        var errors = replay.StandardError.ReadToEndAsync();
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(14));
        try
        {
            await replay.WaitForExitAsync(limit.Token);
        }
        finally
        {
            if (!replay.HasExited)
                replay.Kill(entireProcessTree: true);
        }

        var text = await output;
        Assert.True(Summary().IsMatch(text), $"the replay broke off: {text}{await errors}");
        var unexpected = Difference().Matches(text).Where(match => !IsExpected(file, match)).Select(match => match.Value.Trim()).ToArray();
        Assert.True(unexpected.Length == 0, $"{unexpected.Length} differences: {string.Join("\n", unexpected)}\n{text}");
    }

    /// <summary>
    /// A copy of a transcript without the steps of <see cref="waiting"/>, whose daemons are signalled at what they do and not at a time that
    /// suited the machine of the recording; the transcript itself when it has none of either.
    /// </summary>
    private static async Task<string> PreparedAsync(string file)
    {
        var path = GoldenFiles.GetPath("cli", "service", file);
        var transcript = JsonNode.Parse(await File.ReadAllTextAsync(path))!;
        var steps = transcript["steps"]!.AsArray();
        var changes = steps.RemoveAll(step => step?["name"] is { } name && waiting.ContainsKey((file, name.GetValue<string>())));
        changes += steps.OfType<JsonObject>().Count(WaitForTheEnd);
        changes += steps.OfType<JsonObject>().Count(RecordedHelp.Reduce);
        changes += steps.OfType<JsonObject>().Count(step => RecordedErrors.Relax(step));
        changes += steps.OfType<JsonObject>().Count(ExpectOwnDatabase);
        if (changes == 0)
            return path;
        var copy = Path.Combine(Directory.CreateTempSubdirectory("transcript-").FullName, file);
        await File.WriteAllTextAsync(copy, transcript.ToJsonString());
        return copy;
    }

    /// <summary>Expects the log to name the database that is used, whichever the configuration names; false if the step has no such line.</summary>
    private static bool ExpectOwnDatabase(JsonObject step)
    {
        const string prefix = "Datastore backend: ";
        if (step["stderrHas"] is not JsonArray lines || lines.RemoveAll(line => ((string)line!).Contains(prefix, StringComparison.Ordinal)) == 0)
            return false;
        lines.Add((JsonNode)(prefix + "rocksdb"));
        return true;
    }

    /// <summary>Changes what a step waits for; false when it may stay.</summary>
    private static bool WaitForTheEnd(JsonObject step)
    {
        const string ready = "IPFS Cluster is READY";
        if (step["until"]?.GetValue<string>() is not { } until || step.ContainsKey("signals") || step.ContainsKey("background"))
            return false;
        if (step["exit"]?.GetValue<int>() == 1)
        {
            // It ends by itself, soon after its complaint: a signal in between would make an end in order of it.
            step.Remove("until");
            step["timeout"] = 180_000;
            return true;
        }

        if (until.Contains(ready, StringComparison.Ordinal) || step["stderrHas"]?.ToJsonString().Contains(ready, StringComparison.Ordinal) != true)
            return false;
        step["until"] = ready;
        return true;
    }

    private static bool IsExpected(string file, Match difference)
    {
        var step = difference.Groups["step"].Value;
        if (difference.Groups["fault"].Success || differing.ContainsKey((file, step)))
            return true;
        return differingDaemons.Any(expected => expected.Difference.IsMatch($"{step}: {difference.Groups["what"].Value}"));
    }

    private static TheoryData<string> Transcripts(bool needsDaemon)
    {
        var data = new TheoryData<string>();
        var folder = GoldenFiles.GetPath("cli", "service");
        foreach (var path in Directory.Exists(folder) ? Directory.GetFiles(folder, "*.json").Order().ToArray() : [])
        {
            using var document = JsonDocument.Parse(File.ReadAllBytes(path));
            var needs = document.RootElement.TryGetProperty("needs", out var value) && value.ValueKind == JsonValueKind.Object;
            if (needs == needsDaemon)
                data.Add(Path.GetFileName(path));
        }

        // A theory without data fails; a set may lack one kind.
        if (data.Count == 0)
            data.Add("");
        return data;
    }

    /// <summary>A line of two blanks: the step, what differs, and perhaps the recorded fault; then wanted (-) and found (+) lines.</summary>
    [GeneratedRegex(@"^  (?! )(?<step>.+?): (?<what>exit|stdout|stderr|stdoutHas|stderrHas|until|error|wrote [^\n]*?|mode of [^\n]*?|list of [^\n]*?|text of [^\n]*?)(?<fault> \[recorded fault: .*\])?\n(?:    [-+] [^\n]*\n)*", RegexOptions.Multiline)]
    private static partial Regex Difference();

    [GeneratedRegex(@"^\d+ steps, \d+ differences", RegexOptions.Multiline)]
    private static partial Regex Summary();

    [GeneratedRegex("^(daemon, SIGINT|datastore .*|raft|cleanup: answer y|cleanup of an empty state): (list of|wrote)")]
    private static partial Regex FolderDifference();
}
