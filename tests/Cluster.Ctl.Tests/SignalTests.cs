using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Cluster.Ctl.Tests;

/// <summary>Runs the program as a process in scripts, pipes and terminals.</summary>
public sealed class SignalTests
{
    private static readonly string Program = Path.Combine(AppContext.BaseDirectory, "ipfs-cluster-ctl");
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    [Theory]
    [InlineData("id")]
    [InlineData("add -")]
    public async Task Ctrl_C_stops_the_script_that_runs_a_command(string command)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var terminal = StartTerminal($"bash -c \"'{Program}' -l http://{listener.LocalEndpoint} {command}; echo went on\"");
        using var connection = await listener.AcceptTcpClientAsync().WaitAsync(Timeout);

        await terminal.StandardInput.WriteAsync('\u0003');

        Assert.DoesNotContain("went on", await terminal.StandardOutput.ReadToEndAsync().WaitAsync(Timeout));
    }

    [Fact]
    public async Task A_command_dies_quietly_when_its_output_has_no_reader()
    {
        // The first loop ends when the reader has gone.
        var script = $"(trap '' PIPE; while echo 2>/dev/null; do :; done; '{Program}' manual; echo $? >&2) | true";
        using var shell = Process.Start(new ProcessStartInfo("bash", ["-c", script]) { RedirectStandardError = true })!;

        Assert.Equal("141\n", await shell.StandardError.ReadToEndAsync().WaitAsync(Timeout));
    }

    [Fact]
    public async Task Output_and_errors_that_share_a_file_do_not_overwrite_each_other()
    {
        var script = $"f=$(mktemp); {{ echo first; '{Program}' --version; '{Program}' nonsense; echo last; }} >$f 2>&1; cat $f; rm $f";
        using var shell = Process.Start(new ProcessStartInfo("bash", ["-c", script]) { RedirectStandardOutput = true })!;

        Assert.Matches(
            "(?s)^first\nipfs-cluster-ctl version .*nonsense.*\nlast\n$", await shell.StandardOutput.ReadToEndAsync().WaitAsync(Timeout));
    }

    [Fact]
    public async Task A_key_is_typed_unseen_and_Ctrl_C_leaves_the_terminal_as_it_was()
    {
        using var terminal = StartTerminal($"trap : INT; stty -g; '{Program}' login http://127.0.0.1:1; echo; stty -g");
        var screen = "";
        for (var letter = new char[1]; !screen.EndsWith("not shown): ", StringComparison.Ordinal); screen += letter[0])
            Assert.True(await terminal.StandardOutput.ReadAsync(letter).AsTask().WaitAsync(Timeout) == 1, screen);

        await terminal.StandardInput.WriteAsync("hidden\u0003");
        screen += await terminal.StandardOutput.ReadToEndAsync().WaitAsync(Timeout);

        var lines = screen.Split("\r\n", StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(lines[0], lines[^1]);
        Assert.DoesNotContain("hidden", screen);
        Assert.DoesNotContain('\u001b', screen);
    }

    private static Process StartTerminal(string command) =>
        Process.Start(new ProcessStartInfo("env", ["--default-signal", "script", "-qec", command, "/dev/null"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment =
            {
                ["TERM"] = "xterm",
                ["SHELL"] = "/bin/sh",
                ["IPFS_CLUSTER_LOGIN"] = Path.Combine(Path.GetTempPath(), Path.GetRandomFileName()),
            },
        })!;
}
