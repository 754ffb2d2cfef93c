using System.Diagnostics;
using System.Text.RegularExpressions;
using Cluster.CommandLine;

namespace Cluster.Ctl.Tests;

/// <summary>Runs the program as a process on a pseudo-terminal, or in this process with the streams of one.</summary>
internal static partial class TerminalRun
{
    /// <summary>Returns the exit code and all that a terminal of this width shows.</summary>
    public static async Task<(int Exit, string Screen)> OnPseudoTerminalAsync(int columns, params string[] arguments)
    {
        var program = Path.Combine(AppContext.BaseDirectory, "ipfs-cluster-ctl");
        var command = $"stty cols {columns}; exec {string.Join(' ', arguments.Prepend(program).Select(UsageAdvice.Quote))}";
        using var process = Process.Start(new ProcessStartInfo("script", ["-qec", command, "/dev/null"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            Environment = { ["TERM"] = "dumb", ["SHELL"] = "/bin/sh" },
        })!;
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        var screen = await process.StandardOutput.ReadToEndAsync(timeout.Token);
        await process.WaitForExitAsync(timeout.Token);
        return (process.ExitCode, Overwritten().Replace(screen.Replace("\r\n", "\n"), ""));
    }

    /// <summary>Runs a command against a peer, with the given input. Bytes that it prints are appended to the output.</summary>
    public static async Task<CtlResult> InProcessAsync(StubPeer peer, string command, int? width = 120, string input = "")
    {
        var (output, error, bytes) = (new StringWriter(), new StringWriter(), new MemoryStream());
        var streams = new StandardStreams(output, error, TextReader.Null, new Dictionary<string, string>())
        {
            IsTerminal = width is not null,
            OutputWidth = width,
            InputBytes = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(input)),
            OutputBytes = bytes,
        };
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var exit = await CommandLineRunner.RunAsync(CtlProgram.Create(), ["-l", peer.Host, .. command.Split(' ')], streams, timeout.Token);
        return new(exit, output + System.Text.Encoding.UTF8.GetString(bytes.ToArray()), Overwritten().Replace(error.ToString(), ""));
    }

    [GeneratedRegex("[^\n]*\r")]
    private static partial Regex Overwritten();
}
