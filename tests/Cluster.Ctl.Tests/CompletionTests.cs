using System.Diagnostics;

namespace Cluster.Ctl.Tests;

/// <summary>Tests of the generated completion scripts and manual page.</summary>
public sealed class CompletionTests
{
    [Theory]
    [InlineData("ipfs-cluster-ctl pi", "pin")]
    [InlineData("ipfs-cluster-ctl --enc=json pin ", "add rm update ls move restore purge --help -h")]
    [InlineData("ipfs-cluster-ctl pin add --rm", "--rmin --rmax")]
    [InlineData("ipfs-cluster-ctl health m", "metrics")]
    public async Task Bash_completes_commands_and_options(string line, string expected)
    {
        var script = (await CtlResult.OfAsync("completion", "bash")).Output;
        var words = line.Split(' ');
        var typed = string.Join(' ', words.Select(word => $"'{word}'"));
        var start = new ProcessStartInfo("bash", ["--norc", "-c", $"{script}\nCOMP_WORDS=({typed}); COMP_CWORD={words.Length - 1}; _ipfs_cluster_ctl; echo \"${{COMPREPLY[*]}}\""])
        {
            RedirectStandardOutput = true,
        };
        using var bash = Process.Start(start)!;
        Assert.Equal(expected + "\n", await bash.StandardOutput.ReadToEndAsync());
    }

    [Theory]
    [InlineData("zsh", "'add:Keep content that is already in IPFS'")]
    [InlineData("fish", "-l rmin -r -d 'Fewest copies to accept; -1: all peers, 0: as configured'")]
    public async Task Other_shells_show_descriptions_too(string shell, string part) =>
        Assert.Contains(part, (await CtlResult.OfAsync("completion", shell)).Output, StringComparison.Ordinal);

    [Theory]
    [InlineData("--help", "COMMANDS:\n Store and read content:\n   add  ")]
    [InlineData("--help", "\n\n Help:\n   completion  ")]
    [InlineData("help completion", "completion bash|zsh|fish")]
    [InlineData("manual -h", "man -l")]
    [InlineData("help pin", "\n   update  ")]
    public async Task The_help_leads_to_every_command(string line, string part) =>
        Assert.Contains(part, (await CtlResult.OfAsync(line.Split(' '))).Output, StringComparison.Ordinal);

    [Fact]
    public async Task An_unknown_shell_is_answered_with_the_known_ones() =>
        Assert.Equal(new CtlResult(1, "", "error: name a shell: ipfs-cluster-ctl completion bash|zsh|fish\n"), await CtlResult.OfAsync("completion", "tcsh"));

    [Fact]
    public async Task The_manual_has_every_command()
    {
        var manual = (await CtlResult.OfAsync("manual")).Output;
        foreach (var command in (await CtlResult.OfAsync("commands")).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(' ', 2)[1]))
        {
            if (command is not ("commands" or "help"))
                Assert.Contains($".SS {command}", manual.Replace(@"\-", "-", StringComparison.Ordinal), StringComparison.Ordinal);
        }
    }
}
