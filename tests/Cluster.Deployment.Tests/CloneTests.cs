using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Cluster.Testing.LocalIpfs;

namespace Cluster.Deployment.Tests;

/// <summary>The first steps of the README in a clone of the repository, by a user who is not root and has no home on this machine but a new folder.</summary>
[Trait("Category", "Long")]
public sealed partial class CloneTests : IAsyncLifetime
{
    /// <summary>Belongs to no account.</summary>
    private static readonly string user = string.Create(CultureInfo.InvariantCulture, $"{200_000 + Environment.ProcessId}");

    /// <summary>The build starts without caches, and shares the processor with the tests of the containers.</summary>
    private static readonly TimeSpan limit = TimeSpan.FromMinutes(40);

    private readonly string home = Directory.CreateTempSubdirectory("clone-").FullName;

    private string Project => Path.Combine(home, "project");

    public async ValueTask InitializeAsync()
    {
        // Git asks for this where the repository belongs to another user.
        await File.WriteAllTextAsync(Path.Combine(home, ".gitconfig"), $"[safe]\n\tdirectory = {RepositoryPaths.Root}/.git\n");
        Directory.CreateDirectory(Path.Combine(home, "tmp"));
        await Command.RunAsync("chown", ["-R", $"{user}:{user}", home]);
    }

    public async ValueTask DisposeAsync()
    {
        // A command that has failed or timed out may still be running.
        foreach (var process in Processes())
            await Command.TryRunAsync("kill", ["-KILL", process]);
        Directory.Delete(home, recursive: true);
    }

    [ContainerFact]
    public async Task A_clone_builds_and_runs_and_leaves_nothing_behind()
    {
        await RunAsync("git", "clone", "--quiet", RepositoryPaths.Root, Project);
        await RunAsync("./build");
        await AllProcessesEndAsync();

        using var ports = PortReservation.Take();
        string[] own = ["--ports", Text(ports.First), "--ipfs-ports", Text(ports.First + 50)];
        await TryOutAsync(["./run", .. own], "The peer is ready.");
        await TryOutAsync(["./run", "--peers", "3", .. own], "The cluster of 3 peers is ready");

        Assert.Empty(await RunAsync("git", "status", "--porcelain"));
        // The caches of NuGet, npm and .NET are in the home folder.
        string[] search = ["/", "-xdev", "(", "-path", "/proc", "-o", "-path", home, ")", "-prune", "-o", "-user", user, "-print"];
        var (code, files, errors) = await Command.TryRunAsync("find", search, new Dictionary<string, string> { ["LC_ALL"] = "C" });
        Assert.Empty(files);

        // Other tests delete their folders meanwhile. Even with -ignore_readdir_race, find reports those and ends as for any other error.
        if (code != 0)
            Assert.All(errors.TrimEnd().Split('\n'), line => Assert.EndsWith("No such file or directory", line, StringComparison.Ordinal));
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>Runs until the program prints a text, follows the advice that it prints, and stops it with Ctrl-C.</summary>
    private async Task TryOutAsync(string[] command, string ready)
    {
        using var run = Start(command);
        var output = new StringBuilder();
        using var deadline = new CancellationTokenSource(limit);
        while (await run.StandardOutput.ReadLineAsync(deadline.Token) is { } line)
        {
            output.AppendLine(line);
            if (line.StartsWith("Ctrl-C", StringComparison.Ordinal))
                break;
        }

        Assert.Contains(ready, output.ToString(), StringComparison.Ordinal);
        var advice = Advice().Matches(output.ToString()).Select(static match => match.Value.Trim().Split(' ')).ToArray();
        Assert.Equal(3, advice.Length);
        string last = "";
        foreach (var words in advice)
            last = await RunAsync(words);
        Assert.Contains(": PIN", last, StringComparison.Ordinal);

        await Command.RunAsync("kill", ["-INT", "--", Text(-run.Id)]);
        await run.WaitForExitAsync(deadline.Token);
        Assert.Equal(0, run.ExitCode);
        await AllProcessesEndAsync();
    }

    private async Task<string> RunAsync(params string[] command)
    {
        using var process = Start(command);
        using var deadline = new CancellationTokenSource(limit);
        var output = await process.StandardOutput.ReadToEndAsync(deadline.Token);
        await process.WaitForExitAsync(deadline.Token);
        Assert.True(process.ExitCode == 0, $"{string.Join(' ', command)} ended with {process.ExitCode}:\n{output}");
        return output;
    }

    /// <summary>Starts a command of the user as a shell does: in a process group of its own, which Ctrl-C reaches.</summary>
    private Process Start(string[] command)
    {
        var start = new ProcessStartInfo(
            "setpriv",
            [
                "--reuid", user, "--regid", user, "--clear-groups", "setsid", "env", "--default-signal=INT", "-i", $"PATH={Environment.GetEnvironmentVariable("PATH")}", $"HOME={home}",
                $"TMPDIR={home}/tmp", "sh", "-c", "exec \"$@\" 2>&1", "sh", .. command,
            ])
        {
            RedirectStandardOutput = true,
            WorkingDirectory = Directory.Exists(Project) ? Project : home,
        };
        return Process.Start(start)!;
    }

    /// <summary>Waits for processes that have been told to end; fails if one stays.</summary>
    private static Task AllProcessesEndAsync() => Eventually.HoldsAsync(
        TimeSpan.FromSeconds(15),
        () => Task.FromResult(Processes() is { Length: > 0 } left ? $"processes are left behind: {string.Join(", ", left)}" : null));

    /// <summary>IDs of the processes of the user.</summary>
    private static string[] Processes() =>
        [.. Directory.GetDirectories("/proc").Where(static folder => char.IsAsciiDigit(Path.GetFileName(folder)[0]) && IsOfUser(folder)).Select(static folder => Path.GetFileName(folder))];

    private static bool IsOfUser(string process)
    {
        try
        {
            return File.ReadAllText(process + "/status").Contains($"\nUid:\t{user}\t", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            // It has ended.
            return false;
        }
    }

    [GeneratedRegex("^  out/ipfs-cluster-ctl .+$", RegexOptions.Multiline)]
    private static partial Regex Advice();
}
