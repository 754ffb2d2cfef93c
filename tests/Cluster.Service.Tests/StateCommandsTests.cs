using System.Diagnostics;
using System.Text;
using Cluster.Hosting.Stores;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Service.Tests;

/// <summary>Tests of the <c>state</c> commands with real processes, in addition to the recorded transcripts.</summary>
public sealed class StateCommandsTests
{
    private const string Pin = """
        {"replication_factor_min":-1,"replication_factor_max":-1,"name":"one","mode":"recursive","shard_size":0,"user_allocations":null,"expire_at":"0001-01-01T00:00:00Z","metadata":null,"pin_update":null,"origins":[],"cid":"QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP","type":"pin","allocations":[],"max_depth":-1,"reference":null,"timestamp":"2024-01-02T03:04:05Z"}
        """;

    [Fact]
    public async Task A_state_command_is_refused_while_the_daemon_runs()
    {
        var folder = await ServiceProcessFixture.InitialisedAsync();
        await using var daemon = ServiceProcessFixture.Start(folder, ["daemon"]);
        await daemon.ReadyAsync();
        foreach (var command in (string[][])[["export"], ["import", "-f"], ["cleanup", "-f"], ["crdt", "info"]])
        {
            var (code, _, errors) = await RunAsync(folder, command);
            Assert.Equal(1, code);
            Assert.EndsWith(
                $"error obtaining execution lock: lock {folder}/cluster.lock: someone else has the lock. If no other ipfs-cluster-service process is running, "
                + $"remove {folder}/cluster.lock, or make sure that the config folder is writable for the user running ipfs-cluster-service.\n"
                + "note: a peer is running in this directory. Stop it first; for a second peer, name another directory with --config.\n",
                errors,
                StringComparison.Ordinal);
        }

        daemon.Signal(ServiceProcessFixture.SigTerm);
        Assert.Equal(0, await daemon.ExitAsync());
    }

    [Fact]
    public async Task Input_after_the_confirmation_is_imported()
    {
        var folder = await ServiceProcessFixture.InitialisedAsync();
        var (code, output, _) = await RunAsync(folder, ["state", "import"], $"y\n{Pin}\n");
        Assert.Equal(0, code);
        Assert.Equal("The pinset (state) of this peer will be replaced. Continue? [y/n]: reading from stdin, Ctrl-D to finish\n", output);
        Assert.Equal(Pin + "\n", (await RunAsync(folder, ["export"])).Output);
    }

    [Fact]
    public async Task An_import_reports_its_count_the_line_of_an_error_and_an_empty_input()
    {
        var folder = await ServiceProcessFixture.InitialisedAsync();
        var (_, _, log) = await RunAsync(folder, ["import", "-f"], """{"cid":"bafkqaalb"} {"cid":"bafkqaalc"}""");
        Assert.EndsWith("imported 2 pins\n", log, StringComparison.Ordinal);

        (var code, _, log) = await RunAsync(folder, ["import", "-f"], Pin + "\n" + """{"cid":"bafkqaalb","type":"pni"}""");
        Assert.Equal(1, code);
        Assert.Contains("at line 2; the pinset is unchanged\nerror importing state: unknown type \"pni\"", log, StringComparison.Ordinal);

        var empty = Path.Combine(folder, "empty.json");
        await File.WriteAllTextAsync(empty, "");
        (_, _, log) = await RunAsync(folder, ["import", empty], "n\n");
        Assert.Contains("an empty pinset", log, StringComparison.Ordinal);
        Assert.StartsWith("{\"replication_factor_min\":-1,", (await RunAsync(folder, ["export"])).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cleanup_and_an_import_without_keys_say_that_a_closed_peer_stays_closed()
    {
        var folder = await ServiceProcessFixture.InitialisedAsync();
        Assert.DoesNotContain("open-apis", (await RunAsync(folder, ["cleanup", "-f"])).Errors);
        new StoreRecordFile(folder).Update(static record => record with { IsClosed = true });
        Assert.Contains("open-apis", (await RunAsync(folder, ["import", "-f"], Pin)).Errors);
        Assert.Contains("open-apis", (await RunAsync(folder, ["cleanup", "-f"])).Errors);
    }

    [Fact]
    public async Task The_consensus_option_of_old_versions_is_accepted_where_it_fits()
    {
        var folder = await ServiceProcessFixture.InitialisedAsync();
        Assert.Equal(0, (await RunAsync(folder, ["import", "-f", "--consensus", "crdt"], Pin)).Code);
        Assert.Equal(0, (await RunAsync(folder, ["cleanup", "--force", "--consensus", "crdt"])).Code);
        var (code, output, _) = await RunAsync(folder, ["export", "--consensus=crdt"]);
        Assert.Equal((0, ""), (code, output));
        Assert.Equal(1, (await RunAsync(folder, ["cleanup", "--force", "--consensus", "raft"])).Code);
        Assert.Equal(1, (await RunAsync(folder, ["cleanup", "--force", "--consensus", "other"])).Code);
    }

    [Fact]
    public async Task An_import_that_is_killed_leaves_the_old_state_whole()
    {
        var folder = await ServiceProcessFixture.InitialisedAsync();
        Assert.Equal(0, (await RunAsync(folder, ["import", "-f"], Pin)).Code);
        var before = (await RunAsync(folder, ["crdt", "info"])).Output;

        using (var import = Start(folder, ["import", "-f"]))
        {
            // More than a batch goes in, and the input does not end.
            for (var i = 0; i < 20_000; i++)
                await import.StandardInput.WriteLineAsync(Pin.Replace("\"one\"", $"\"{i}\"", StringComparison.Ordinal));
            await import.StandardInput.FlushAsync();
            import.Kill();
            await import.WaitForExitAsync();
        }

        Assert.Equal(Pin + "\n", (await RunAsync(folder, ["export"])).Output);
        Assert.Equal(before, (await RunAsync(folder, ["crdt", "info"])).Output);
    }

    [Fact]
    public async Task A_terminal_sees_how_far_an_import_and_an_export_are_and_the_line_is_wiped()
    {
        var folder = await ServiceProcessFixture.InitialisedAsync();
        var lines = new StringBuilder();
        for (var i = 0; i < 60_000; i++)
            lines.Append(Pin.Replace("QmV4STRyo1dygxGhZcr877TQ1M9AZuXhfm6HrXjxW1TYNP", RawCid(i), StringComparison.Ordinal)).Append('\n');
        var file = Path.Combine(folder, "in.json");
        await File.WriteAllTextAsync(file, lines.ToString());

        // A transfer shows its line only after 100 ms, and a fast machine is done by then. The pipes hold it up once it has begun.
        var state = $"'{ServiceProcessFixture.Program}' --config '{folder}' state";
        var import = await OnTerminalAsync($"{{ head -n 30000 '{file}'; sleep 0.2; tail -n +30001 '{file}'; }} | {state} import -f");
        Assert.Matches(@"\r [\d,]+ bytes", import);
        Assert.Contains("\r" + new string(' ', 10), import, StringComparison.Ordinal);
        var export = await OnTerminalAsync($"{state} export | {{ dd bs=1 count=1 status=none; sleep 0.2; cat; }} >'{folder}/out.json'");
        Assert.Matches(@"\r [\d,]+ / 60,000 pins \[=* *\] \d+%", export);
        Assert.Contains("\r" + new string(' ', 40), export, StringComparison.Ordinal);
        Assert.Equal(60_000, File.ReadLines(Path.Combine(folder, "out.json")).Count());
        // The length of a file is known, so no line lacks the total.
        Assert.DoesNotMatch(@"\r [\d,]+ bytes", await OnTerminalAsync($"{state} import -f '{file}'"));
        // Into a pipe there is none.
        Assert.DoesNotContain("%", (await RunAsync(folder, ["state", "import", "-f", file])).Errors, StringComparison.Ordinal);
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task A_pinset_survives_export_cleanup_and_import()
    {
        var folder = await ServiceProcessFixture.InitialisedAsync();
        Assert.Equal(0, (await RunAsync(folder, ["import", "-f"], Pin)).Code);
        var file = Path.Combine(folder, "out.json");
        Assert.Equal(0, (await RunAsync(folder, ["export", "-f", file])).Code);
        Assert.Equal(0, (await RunAsync(folder, ["cleanup", "-f"])).Code);
        Assert.Equal("Number of heads: 0. Current max-height: 0. Dirty: false\nHeads: []", (await RunAsync(folder, ["crdt", "info"])).Output);
        Assert.Equal(0, (await RunAsync(folder, ["import", "-f", file])).Code);
        Assert.Equal(Pin + "\n", (await RunAsync(folder, ["export"])).Output);

        Assert.Equal("Datastore marked 'dirty'\n", (await RunAsync(folder, ["crdt", "mark-dirty"])).Output);
        Assert.StartsWith("Number of heads: 1. Current max-height: 1. Dirty: true\n", (await RunAsync(folder, ["crdt", "info"])).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_folder_of_the_other_mode_takes_the_pinset_of_a_raft_peer_and_keeps_backups()
    {
        var folder = await ServiceProcessFixture.InitialisedAsync();
        await using (var init = ServiceProcessFixture.Start(folder, ["init", "-f", "--consensus", "raft"]))
            Assert.Equal(0, await init.ExitAsync());
        var recorded = await File.ReadAllLinesAsync(GoldenFiles.GetCommittedPath("files", "state-export.raft.jsonl"));
        Assert.Equal(0, (await RunAsync(folder, ["import", "-f"], string.Join('\n', recorded))).Code);
        Assert.Equal(recorded.Order(), (await RunAsync(folder, ["export"])).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Order());

        Assert.Equal(1, (await RunAsync(folder, ["import", "-f"], "[1]")).Code);
        Assert.Equal(recorded.Length, (await RunAsync(folder, ["export"])).Output.Count(static c => c == '\n'));
        Assert.Equal(0, (await RunAsync(folder, ["cleanup", "-f"])).Code);
        Assert.True(Directory.Exists(Path.Combine(folder, "raft.old.0", "state")));
        Assert.Empty((await RunAsync(folder, ["export"])).Output);
    }

    private static string RawCid(int number)
    {
        Span<byte> bytes = stackalloc byte[36];
        (bytes[0], bytes[1], bytes[2], bytes[3]) = (1, 0x55, 0x12, 32);
        BitConverter.TryWriteBytes(bytes[4..], number);
        return Ipld.Cid.FromBytes(bytes).ToString();
    }

    private static Process Start(string folder, string[] command)
    {
        var start = new ProcessStartInfo(ServiceProcessFixture.Program, ["--config", folder, .. command is ["state", ..] ? command : ["state", .. command]])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["TZ"] = "UTC";
        return Process.Start(start)!;
    }

    private static async Task<(int Code, string Output, string Errors)> RunAsync(string folder, string[] command, string input = "")
    {
        using var process = Start(folder, command);
        return await FinishAsync(process, input);
    }

    /// <summary>Runs a shell command on a terminal of its own; everything that was written there.</summary>
    private static async Task<string> OnTerminalAsync(string command)
    {
        using var process = Process.Start(new ProcessStartInfo("script", ["--quiet", "--return", "--command", command, "/dev/null"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        var (code, output, _) = await FinishAsync(process, "");
        Assert.Equal(0, code);
        return output;
    }

    private static async Task<(int Code, string Output, string Errors)> FinishAsync(Process process, string input)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var output = process.StandardOutput.ReadToEndAsync(limit.Token);
        var errors = process.StandardError.ReadToEndAsync(limit.Token);
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        await process.WaitForExitAsync(limit.Token);
        return (process.ExitCode, await output, await errors);
    }
}
