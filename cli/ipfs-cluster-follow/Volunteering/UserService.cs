using System.ComponentModel;
using System.Diagnostics;
using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;

namespace Cluster.Follow.Volunteering;

/// <summary>Installs a follower as a systemd service of the user, which needs no root.</summary>
internal static class UserService
{
    /// <summary>Longer than a follower waits for its IPFS daemon and for its configuration.</summary>
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(5);

    public static async Task<int> InstallAsync(Invocation invocation, Follower follower, CancellationToken cancellationToken)
    {
        var (environment, unit) = (invocation.Channels.Environment, UnitFile.GetName(follower));
        var home = environment.GetValueOrDefault("HOME") ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        var settings = environment.GetValueOrDefault("XDG_CONFIG_HOME") is { Length: > 0 } set ? set : Path.Combine(home, ".config");
        var path = Path.Combine(settings, "systemd", "user", unit);
        var isNew = !File.Exists(path);
        Commands.InitCommand.Write(path, () =>
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            var program = Path.Combine(AppContext.BaseDirectory, FollowApplication.Name);
            ConfigurationFolder.WriteSecret(path, UnitFile.Create(program, follower, environment));
        });

        foreach (var command in (string[][])[["daemon-reload"], ["enable", unit]])
        {
            if (await RunAsync(["systemctl", "--user", .. command], environment, cancellationToken) is { Succeeded: false } failed)
            {
                const string Advice = "--install needs systemd and a login of this user, not su or sudo. Otherwise run without it";
                throw new StartupException("installing " + path, $"systemctl --user {command[0]} has failed: {failed.Text}\n{Advice}");
            }
        }

        var commands = $"""
            Read its log:     journalctl --user -u '{unit}'
            Stop it for good: systemctl --user disable --now '{unit}'
            """;

        // A restart also applies a new budget to a service that is running. It returns when the follower has told systemd that it runs.
        await invocation.SayAsync("Waiting for the service to start...\n");
        if (await RunAsync(["systemctl", "--user", "restart", unit], environment, cancellationToken) is { Succeeded: false } start)
        {
            string[] journal = ["journalctl", "--user", "--unit", unit, "--lines", "10", "--output", "cat", "--no-pager"];
            var log = await RunAsync(journal, environment, cancellationToken);
            var reason = log is { Succeeded: true, Text.Length: > 0 } ? $"Its log ends:\n{log.Text}" : start.Text;

            // A follower that has never run would fail every 30 seconds and after each boot. A slow one may still succeed.
            var isRemoved = isNew && !start.HasTimedOut && await TryRemoveAsync(path, environment, cancellationToken);
            return await invocation.FailAsync(isRemoved
                ? $"The follower has not started, so its service was removed again. {reason}\nCorrect that, and repeat this command."
                : $"The follower has not started, and its service stays installed. {reason}\n{commands}");
        }

        await invocation.SayAsync($"The follower now runs as a service, which {path} describes.\n{commands}\n");
        return await RunAsync(["loginctl", "enable-linger"], environment, cancellationToken) is { Succeeded: false } refusal
            ? await invocation.FailAsync($"It stops when you log out, until you run \"sudo loginctl enable-linger $USER\": {refusal.Text}")
            : 0;
    }

    private static async Task<bool> TryRemoveAsync(
        string path, IReadOnlyDictionary<string, string> environment, CancellationToken cancellationToken)
    {
        string[] disable = ["systemctl", "--user", "disable", "--now", Path.GetFileName(path)];
        if (await RunAsync(disable, environment, cancellationToken) is { Succeeded: false })
            return false;
        Commands.InitCommand.Write(path, () => File.Delete(path));
        return true;
    }

    private static async Task<Outcome> RunAsync(
        string[] command, IReadOnlyDictionary<string, string> environment, CancellationToken cancellationToken)
    {
        var folders = environment.GetValueOrDefault("PATH", "").Split(':', StringSplitOptions.RemoveEmptyEntries);
        if (folders.Select(folder => Path.Combine(folder, command[0])).FirstOrDefault(File.Exists) is not { } program)
            return new(false, $"{command[0]} was not found");
        try
        {
            var start = new ProcessStartInfo(program, command[1..]) { RedirectStandardOutput = true, RedirectStandardError = true };
            using var process = Process.Start(start)!;
            var reading = Task.WhenAll(
                process.StandardOutput.ReadToEndAsync(cancellationToken), process.StandardError.ReadToEndAsync(cancellationToken));
            var texts = await reading.WaitAsync(CommandTimeout, cancellationToken);
            await process.WaitForExitAsync(cancellationToken);
            return process.ExitCode == 0 ? new(true, texts[0].Trim()) : new(false, texts[1].Trim());
        }
        catch (Exception error) when (error is Win32Exception or TimeoutException)
        {
            return new(false, error.Message, HasTimedOut: error is TimeoutException);
        }
    }

    /// <summary>The result of a command. The text is its output if it has succeeded, and otherwise its error.</summary>
    private sealed record Outcome(bool Succeeded, string Text, bool HasTimedOut = false);
}
