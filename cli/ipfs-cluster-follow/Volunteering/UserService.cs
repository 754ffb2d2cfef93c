using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using Cluster.CommandLine;
using Cluster.Hosting;
using Cluster.Hosting.Configuration;

namespace Cluster.Follow.Volunteering;

/// <summary>Installs a follower as a systemd service of the user, which needs no root.</summary>
internal static class UserService
{
    private static readonly TimeSpan CommandTimeout = TimeSpan.FromMinutes(3);

    public static async Task<int> InstallAsync(Invocation invocation, Follower follower, CancellationToken cancellationToken)
    {
        var environment = invocation.Channels.Environment;
        var unit = $"{FollowApplication.Name}-{Escape(follower.Name, "-_.")}.service";
        var home = environment.GetValueOrDefault("HOME") ?? Environment.GetFolderPath(Environment.SpecialFolder.UserProfile);
        var settings = environment.GetValueOrDefault("XDG_CONFIG_HOME") is { Length: > 0 } set ? set : Path.Combine(home, ".config");
        var path = Path.Combine(settings, "systemd", "user", unit);
        Commands.InitCommand.Write(path, () =>
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            ConfigurationFolder.WriteSecret(path, CreateUnit(follower, environment));
        });

        // A restart also applies a new budget to a service that is running.
        string[][] commands = [["daemon-reload"], ["enable", unit], ["restart", unit]];
        foreach (var command in commands)
        {
            if (await RunAsync(["systemctl", "--user", .. command], environment, cancellationToken) is { } error)
            {
                const string Advice = "--install needs systemd and a login of this user, not su or sudo. Otherwise run without it";
                throw new StartupException("installing " + path, $"systemctl --user {command[0]} has failed: {error}\n{Advice}");
            }
        }

        await invocation.SayAsync(
            $"""
            The follower now runs as a service, which {path} describes.
            Read its log:     journalctl --user -u '{unit}'
            Stop it for good: systemctl --user disable --now '{unit}'

            """);
        return await RunAsync(["loginctl", "enable-linger"], environment, cancellationToken) is { } refusal
            ? await invocation.FailAsync($"It stops when you log out, until you run \"sudo loginctl enable-linger $USER\": {refusal}")
            : 0;
    }

    /// <summary>The unit gets the variables of this shell that choose Kubo and the settings, so it does what "run" would do here.</summary>
    private static string CreateUnit(Follower follower, IReadOnlyDictionary<string, string> environment)
    {
        var variables = environment.Keys
            .Where(static name => name is "PATH" or "DOTNET_ROOT" || name.StartsWith("CLUSTER_", StringComparison.Ordinal))
            .Order(StringComparer.Ordinal).Select(name => "Environment=" + Quote($"{name}={environment[name]}"));
        var program = Path.Combine(AppContext.BaseDirectory, FollowApplication.Name);
        string[] command = [program, "--config", follower.Parent, follower.Name, "run"];
        return $"""
            [Unit]
            Description=IPFS Cluster follower

            [Service]
            ExecStart={string.Join(' ', command.Select(static word => Quote(word.Replace("$", "$$", StringComparison.Ordinal))))}
            {string.Join('\n', variables)}
            Restart=on-failure
            RestartSec=30
            RestartPreventExitStatus=65
            KillMode=mixed

            [Install]
            WantedBy=default.target

            """;
    }

    private static string Quote(string word) => '"' + Escape(word, "-_./:=, $%").Replace("%", "%%", StringComparison.Ordinal) + '"';

    /// <summary>Writes each byte but letters, digits and the given characters as a hexadecimal escape of systemd.</summary>
    private static string Escape(string text, string plain) => string.Concat(Encoding.UTF8.GetBytes(text).Select(octet =>
        char.IsAsciiLetterOrDigit((char)octet) || plain.Contains((char)octet) ? $"{(char)octet}" : $"\\x{octet:x2}"));

    /// <returns>The error of the command; null if it has succeeded.</returns>
    private static async Task<string?> RunAsync(
        string[] command, IReadOnlyDictionary<string, string> environment, CancellationToken cancellationToken)
    {
        var folders = environment.GetValueOrDefault("PATH", "").Split(':', StringSplitOptions.RemoveEmptyEntries);
        if (folders.Select(folder => Path.Combine(folder, command[0])).FirstOrDefault(File.Exists) is not { } program)
            return $"{command[0]} was not found";
        try
        {
            using var process = Process.Start(new ProcessStartInfo(program, command[1..]) { RedirectStandardError = true })!;
            var error = await process.StandardError.ReadToEndAsync(cancellationToken).WaitAsync(CommandTimeout, cancellationToken);
            await process.WaitForExitAsync(cancellationToken);
            return process.ExitCode == 0 ? null : error.Trim();
        }
        catch (Exception error) when (error is Win32Exception or TimeoutException)
        {
            return error.Message;
        }
    }
}
